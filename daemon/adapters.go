package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/cluster"
	"vcn/daemon/control"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/agentclient"
	"vcn/fsm"
	"vcn/hostops"
)

// pathImage is where hosts fetch images from each other: GET {digest}?boot=true.
const pathImage = "/internal/images/"

// imageSilenceMax is how long an image stream may take in all.
const imageSilenceMax = 30 * time.Minute

// clusterView is the cluster node as the API and the agents' client see it.
type clusterView struct {
	*cluster.Node
	state *fsm.FSM
}

// IsLeader is true only once the state has caught up: a leader that answers
// before would miss what was promised in the term before.
func (v clusterView) IsLeader() bool { return v.Leading() && v.begun() }

// begun is false until the state knows that it goes on in a new Raft group. Hosts that got
// their assignment before would remove what the state has forgotten.
func (v clusterView) begun() bool { return v.state.View().Era() >= v.Era() }

// Barrier is the node's, of a state that has begun.
func (v clusterView) Barrier(ctx context.Context) error {
	if err := v.Node.Barrier(ctx); err != nil || v.begun() {
		return err
	}
	return errors.New("the control state is being restored")
}

// LastContact is the node's, of a state that has begun.
func (v clusterView) LastContact() (ago time.Duration, ok bool) {
	ago, ok = v.Node.LastContact()
	return ago, ok && v.begun()
}

// Members lists hosts in the API's words.
func (v clusterView) Members() []httpapi.Member {
	leader, _, _ := v.Leader()
	peer := v.IsPeer()
	var out []httpapi.Member
	for _, m := range v.Node.Members() {
		seen := httpapi.Member{HostID: m.HostID, Status: string(m.Status), Raft: raftWord(m, leader, peer), Images: m.Images, Warnings: warningsOf(m), Program: programOf(m), Blind: m.Extra[advertBlind] != "", Installs: m.Extra[advertInstalls] != ""}
		seen.Vitals = m.Vitals
		if wall := wallOf(m); !wall.IsZero() {
			seen.ClockAhead = time.Until(wall)
		}
		out = append(out, seen)
	}
	return out
}

// programOf returns what a living host gossips about its programs.
func programOf(m cluster.Member) httpapi.Program {
	started, err := time.Parse(time.RFC3339Nano, m.Extra[advertStarted])
	if err != nil || m.Status != cluster.StatusAlive {
		return httpapi.Program{}
	}
	return httpapi.Program{Version: m.Version, Started: started, Newer: m.Extra[advertNewer], NewerTarget: m.Extra[advertNewerTarget]}
}

// warningsOf returns the warnings that a living host gossips about itself.
func warningsOf(m cluster.Member) []string {
	if text := m.Extra[advertWarnings]; text != "" && m.Status == cluster.StatusAlive {
		return strings.Split(text, "\n")
	}
	return nil
}

// raftWord returns a host's role. A Raft peer goes by its configuration: a dead host cannot say that it was
// replaced.
func raftWord(m cluster.Member, leader string, peer bool) string {
	role := m.Configured
	if !peer {
		role = m.RaftRole
	}
	switch {
	case m.HostID == leader:
		return "leader"
	case role == cluster.RoleVoter || role == cluster.RoleLeader:
		return "voter"
	case role == cluster.RoleNonvoter:
		return "spare"
	}
	return "follower"
}

// raftPeers are the hosts that have state and are alive.
func (v clusterView) raftPeers() []string {
	var out []string
	for _, m := range v.Node.Members() {
		if m.Status == cluster.StatusAlive && (m.RaftRole == cluster.RoleVoter || m.RaftRole == cluster.RoleLeader || m.RaftRole == cluster.RoleNonvoter) {
			out = append(out, m.HostID)
		}
	}
	return out
}

// controlMembers is the cluster node as the leader's tasks see it.
type controlMembers struct{ *cluster.Node }

// Members lists hosts in control's words.
func (v controlMembers) Members() []control.Member {
	var out []control.Member
	for _, m := range v.Node.Members() {
		status := string(m.Status)
		if m.Status == cluster.StatusAlive && m.Extra[advertBlind] != "" {
			status = advertBlind
		}
		out = append(out, control.Member{HostID: m.HostID, Status: status, Gossip: m.Gossip, Wall: wallOf(m), Reads: readsOf(m), Copies: m.Vitals.Copies})
	}
	return out
}

// wallOf is what a host's clock shows now, by its last advert; zero if that says
// nothing that can be read. Among many hosts adverts are minutes apart.
func wallOf(m cluster.Member) time.Time {
	at, err := time.Parse(time.RFC3339Nano, m.Extra[advertWall])
	if err != nil {
		return time.Time{}
	}
	return at.Add(time.Since(m.AdvertAt))
}

// readsOf returns the newest format of the log that a host reads; 0 if it does not say.
func readsOf(m cluster.Member) byte {
	n, err := strconv.ParseUint(m.Extra[advertReads], 10, 8)
	if err != nil {
		return 0
	}
	return byte(n)
}

// Voters counts who votes, as the Raft configuration says.
func (v controlMembers) Voters() int {
	n := 0
	for _, m := range v.Node.Members() {
		if m.Configured == cluster.RoleVoter || m.Configured == cluster.RoleLeader {
			n++
		}
	}
	return n
}

// agentSource is the agent's way to peers.
type agentSource struct {
	*agentclient.Client
	node    *cluster.Node
	reports *reportWatch
}

// Image opens an image at another host.
func (s agentSource) Image(ctx context.Context, host, digest string, bootOnly bool) (io.ReadCloser, error) {
	ctx, cancel := context.WithTimeout(ctx, imageSilenceMax)
	u := "https://" + host + pathImage + url.PathEscape(digest) + "?boot=" + strconv.FormatBool(bootOnly)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u, nil)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("ask for image: %w", err)
	}
	res, err := s.node.HTTPClient(host).Do(req)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("ask for image: %w", err)
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		cancel()
		return nil, fmt.Errorf("ask for image: host %s answered %s", host, res.Status)
	}
	return imageReader{res.Body, cancel}, nil
}

// searchPackages finds packages in this host's lists.
func (d *Daemon) searchPackages(ctx context.Context, words string, limit int) ([]api.Package, error) {
	found, err := d.drv.archive.Search(ctx, words, limit)
	out := make([]api.Package, 0, len(found))
	for _, p := range found {
		out = append(out, api.Package{Name: p.Name, Version: p.Version, Size: api.Quantity(p.SizeBytes), SizeBytes: p.SizeBytes, Description: p.Description})
	}
	return out, err
}

// vouch says which disks of this host another one still has.
func (d *Daemon) vouch(host string, disks map[string]string) (time.Duration, []string) {
	return d.agent.Vouch(host, disks)
}

// console reads what a node of this host wrote, for people to be told.
func (d *Daemon) console(ctx context.Context, reservation, node string, q httpapi.ConsoleQuery) (api.Console, error) {
	c, err := d.agent.Console(ctx, reservation, node, q.After, q.Lines, q.Wait)
	if errors.Is(err, hostops.ErrInvalid) {
		return c, api.Invalid("one field is wrong", []api.FieldError{{Field: "after", Value: q.After, Want: "the position of an earlier answer"}})
	}
	return c, d.consoleProblem(node, err)
}

// terminal gives somebody a seat at the console of a node of this host.
func (d *Daemon) terminal(ctx context.Context, reservation, node, name string) (httpapi.Terminal, error) {
	seat, err := d.agent.Terminal(ctx, reservation, node, name)
	if err != nil {
		return nil, d.consoleProblem(node, err)
	}
	return seat, nil
}

// consoleProblem says to people why they do not get a console.
func (d *Daemon) consoleProblem(node string, err error) error {
	switch {
	case errors.Is(err, hostops.ErrNotFound):
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "there is no console of " + node + " on host " + d.cfg.Name,
			Next: "it begins when the node is started, and goes with it"}
	case errors.Is(err, hostops.ErrBusy):
		return &api.Problem{Status: http.StatusServiceUnavailable, Code: api.CodeInternal, Detail: "too many use consoles of host " + d.cfg.Name + " now",
			Next: "try again in a moment"}
	}
	return err
}

// meters returns what the nodes of this host have used, in the API's words.
func (d *Daemon) meters(ctx context.Context) ([]httpapi.Metered, error) {
	all, err := d.agent.Meters(ctx)
	if err != nil {
		return nil, err
	}
	out := make([]httpapi.Metered, len(all))
	for i, m := range all {
		out[i] = httpapi.Metered{Reservation: m.Reservation, Cluster: m.Cluster, Project: m.Project, Node: m.Node, FileSystems: m.FileSystems, Counters: api.Counters{
			Time: m.Read, Started: m.Started, CPUs: m.CPUs, CPUSeconds: m.CPUTime.Seconds(), CPUWaitSeconds: m.CPUWait.Seconds(), MemoryBytes: m.MemoryBytes, ResidentBytes: m.ResidentBytes,
			DiskReadBytes: m.Disk.ReadBytes, DiskWrittenBytes: m.Disk.WrittenBytes, DiskReads: m.Disk.Reads, DiskWrites: m.Disk.Writes,
			ReceivedBytes: m.Network.ReceivedBytes, SentBytes: m.Network.SentBytes, ReceivedPackets: m.Network.ReceivedPackets, SentPackets: m.Network.SentPackets,
		}}
		if m.MemoryUsedBytes >= 0 {
			out[i].MemoryUsedBytes = &m.MemoryUsedBytes
		}
	}
	return out, nil
}

// internalHandler is what other hosts may ask of this one.
func (d *Daemon) internalHandler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", d.web.Internal())
	mux.HandleFunc("GET "+pathImage+"{digest}", d.serveImage)
	mux.HandleFunc("POST "+pathMemory+"{ticket}", d.serveMemory)
	mux.HandleFunc("GET "+pathSnapshots, d.serveCopies)
	mux.HandleFunc("PUT "+pathSnapshots, d.takeCopy)
	return mux
}

// serveImage streams an image of this host's to another. A failure in the
// middle breaks the connection, so that no one takes half an image for a whole.
func (d *Daemon) serveImage(w http.ResponseWriter, r *http.Request) {
	boot, err := strconv.ParseBool(r.URL.Query().Get("boot"))
	if err != nil {
		http.Error(w, "boot: want true or false", http.StatusBadRequest)
		return
	}
	digest := r.PathValue("digest")
	if _, err := d.drv.images.Get(r.Context(), digest); err != nil {
		status := http.StatusInternalServerError
		if errors.Is(err, hostops.ErrNotFound) {
			status = http.StatusNotFound
		}
		http.Error(w, err.Error(), status)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	if err := d.drv.images.Export(r.Context(), digest, boot, w); err != nil {
		d.log.Warn("send image", "digest", digest, "err", err)
		panic(http.ErrAbortHandler)
	}
}
