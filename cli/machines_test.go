package cli

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/diskstore"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops/fake"
	"vcn/internal/hostroute"
	"vcn/rolls"
)

// machines stands in for what the API gets from below: gossip, hypervisors and the installer.
type machines struct {
	state  *fsm.FSM
	server func() *httpapi.Server // answers for each host

	mu       sync.Mutex
	members  []httpapi.Member
	restart  func(host int, target bool) // runs under mu
	silent   string                      // the id of a host that does not answer h0
	looks    map[string]int64            // at the meters, by host
	installs []api.Install
}

func newMachines(state *fsm.FSM) *machines {
	m := &machines{state: state, looks: map[string]int64{}}
	for _, h := range state.View().Hosts() {
		m.members = append(m.members, httpapi.Member{HostID: h.ID, Status: model.HostAlive, Raft: "voter"})
	}
	m.members[0].Raft = "leader"
	return m
}

func (m *machines) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *machines) index(host string) int {
	return slices.IndexFunc(m.members, func(o httpapi.Member) bool { return o.HostID == host })
}

// setStatus makes a host dead or alive, for gossip and for the state.
func (h *realHost) setStatus(host, status string) {
	h.locked(func() { h.members[h.index(host)].Status = status })
	h.Gossip.Set(host, status)
	h.Apply(fsm.HostStatusSet{Host: host, Status: status})
}

func (m *machines) config() httpapi.Config {
	return httpapi.Config{HostID: controltest.HostID(0), HostName: "h0", Version: "test", State: m.state, Cluster: m, Installer: m,
		Console: readConsole, Terminal: openEcho, Meters: m.meters, LoadHistory: m.loadHistory, Packages: packageLists{}.search,
		Catalogue: []api.CatalogueEntry{{Name: "r", Text: "# The site's own R\nname: r\nslot: {start: asap, for: 2h}\nworkers: [{count: 1}]\n"}},
		Slices:    sync.OnceValue(func() httpapi.Slices { return &frontendtest.Slices{} }),
		Images:    diskstore.Store{Images: fake.New(fake.Config{}).Images()},
		Hosts:     m,
		Restart: func(ctx context.Context, target bool) error {
			m.locked(func() { m.restart(m.index(askedHost(ctx)), target) })
			return nil
		},
		Snapshots: httpapi.Snapshots{Make: m.snapshot, Wake: func() {}, List: func(context.Context) ([]api.SnapshotCopy, error) {
			return []api.SnapshotCopy{{Snapshot: api.Snapshot{Time: time.Now(), SizeBytes: 4096}, Host: "h2", File: "/var/lib/vcn/snapshots/a.vcnsnapshot", Backup: "5eed0123456789", Current: true}}, nil
		}},
	}
}

func (m *machines) snapshot() ([]byte, error) {
	v := m.state.View()
	meta, _ := v.Meta()
	file, err := snapshot.Pack(api.Snapshot{Cluster: meta.Name, ClusterID: meta.ClusterID, Time: v.Clock(), Index: v.Index(),
		Hosts: len(v.Machines()), Reservations: v.ReservationCount(), Version: "test", Content: "c"}, v.WriteSnapshot)
	if err != nil || meta.SnapshotKey == "" {
		return file, err
	}
	return snapshot.Seal(file, meta.SnapshotKey)
}

func (*machines) IsLeader() bool                     { return true }
func (*machines) IsPeer() bool                       { return true }
func (*machines) Barrier(context.Context) error      { return nil }
func (*machines) Leader() (string, string, bool)     { return controltest.HostID(0), "", true }
func (*machines) LastContact() (time.Duration, bool) { return 0, true }
func (*machines) StateAge() (time.Duration, bool)    { return 0, true }
func (*machines) VerifyLeader(context.Context) error { return nil }
func (m *machines) HTTPClient(string) *http.Client   { return &http.Client{Transport: m} }

func (*machines) SignByCA([]byte) ([]byte, error) { return nil, nil }
func (*machines) SignedByCA(_, _ []byte) bool     { return false }

func (*machines) Identify(*http.Request) (hostroute.Sender, bool) {
	return hostroute.Sender{Host: controltest.HostID(0), Peer: true, Leads: true}, true
}

func (*machines) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("other hosts take no connections")
}

func (m *machines) Members() (all []httpapi.Member) {
	m.locked(func() { all = slices.Clone(m.members) })
	return all
}

type askedHostKey struct{}

// askedHost returns the id of the host for which a request is answered.
func askedHost(ctx context.Context) string {
	id, _ := ctx.Value(askedHostKey{}).(string)
	return cmp.Or(id, controltest.HostID(0))
}

// RoundTrip carries a request of h0 to another host.
func (m *machines) RoundTrip(r *http.Request) (*http.Response, error) {
	var silent string
	if m.locked(func() { silent = m.silent }); r.URL.Host == silent {
		return nil, errors.New("no route to host")
	}
	answer := httptest.NewRecorder()
	m.server().Internal().ServeHTTP(answer, r.WithContext(context.WithValue(r.Context(), askedHostKey{}, r.URL.Host)))
	return answer.Result(), nil
}

// readConsole reads a console that has three lines, then one more, and is then gone.
func readConsole(_ context.Context, _, node string, q httpapi.ConsoleQuery) (api.Console, error) {
	switch q.After {
	case "":
		lines := []string{"[    0.000000] Linux version 6.1\r\n", "[\x1b[0;32m  OK  \x1b[0m] Started slurmd\r\n", "mine login: "}
		return api.Console{Text: strings.Join(lines[max(len(lines)-q.Lines, 0):], ""), Position: "7-90"}, nil
	case "7-90":
		return api.Console{Text: "\r\n[  312.0] reboot: Power down\r\n", Position: "7-120"}, nil
	}
	return api.Console{}, &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "there is no console of " + node + " on host h2"}
}

// echo is a seat at a node that echoes. It ends as at a restarted host after "cut", and for good
// after "gone". Somebody else has the keyboard until it is taken.
type echo struct {
	name     string
	keyboard chan bool
	typed    chan string
}

func openEcho(_ context.Context, _, _, name string) (httpapi.Terminal, error) {
	e := echo{name, make(chan bool, 10), make(chan string, 10)}
	e.keyboard <- false
	return e, nil
}

func (e echo) Type(b []byte) { e.typed <- string(b) }
func (e echo) TakeOver()     { e.keyboard <- true }
func (e echo) Leave()        {}

func (e echo) Next(ctx context.Context) ([]byte, *api.TerminalState, error) {
	select {
	case you := <-e.keyboard:
		return nil, &api.TerminalState{Before: "before\x1b[2J\r\n", People: []api.TerminalPerson{{Name: "project forge", Types: !you}, {Name: e.name, You: true, Types: you}}}, nil
	case text := <-e.typed:
		switch text {
		case "cut":
			return nil, nil, websocket.CloseError{Code: websocket.StatusGoingAway, Reason: "this host's vcnd stops"}
		case "gone":
			return nil, nil, websocket.CloseError{Code: websocket.StatusPolicyViolation, Reason: "mine is ended"}
		}
		return []byte("echo " + text), nil, nil
	case <-ctx.Done():
		return nil, nil, context.Cause(ctx)
	}
}

// meters counts four seconds between two looks, in which each worker computes for two.
func (m *machines) meters(ctx context.Context) (out []httpapi.Metered, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	host := askedHost(ctx)
	m.looks[host]++
	look := m.looks[host]
	for _, n := range m.state.View().AssignmentFor(host).Nodes {
		one := httpapi.Metered{Reservation: n.Reservation, Node: n.Node, Counters: api.Counters{Time: testNow.Add(4 * time.Duration(look) * time.Second),
			Started: testNow, CPUs: n.CPUs, MemoryBytes: n.MemoryBytes, DiskWrites: look, ReceivedBytes: 4000 * look}}
		if n.Frontend {
			one.MemoryUsedBytes = new(int64(100 << 20))
			one.FileSystems = []api.FileSystem{{Node: n.Node, Path: "/", UsedBytes: 1 << 30, FreeBytes: 3 << 30}, {Node: n.Node, Path: "/data", UsedBytes: 95 << 30, FreeBytes: 5 << 30}}
		} else {
			one.CPUSeconds, one.DiskWrittenBytes = 2*float64(look), 6<<20*look
		}
		out = append(out, one)
	}
	return out, nil
}

// loadHistory has workers that get busier for ten minutes, with a gap. The API adds up what each host says.
func (*machines) loadHistory(string) api.LoadHistory {
	last := time.Now().Truncate(time.Minute).Add(-api.LoadStep)
	h := api.LoadHistory{Frontend: []api.LoadSample{{Time: last, CPUs: 1, MemoryBytes: 4, MemoryUsedBytes: 1}}}
	for i := range 21 {
		if i/4 != 2 {
			h.Workers = append(h.Workers, api.LoadSample{Time: last.Add(time.Duration(i-20) * api.LoadStep), CPUs: 1, BusyCPUs: float64(i) / 20, DiskBytes: float64(20-i) * 512})
		}
	}
	return h
}

// Order installs one machine at a time. Its disk has something on it.
func (m *machines) Order(o httpapi.InstallOrder) (api.Install, error) {
	now := time.Now()
	one := api.Install{InstallRequest: o.InstallRequest, State: api.InstallOrdered, Ordered: now, Changed: now, Expires: now.Add(time.Hour)}
	m.locked(func() { m.installs = []api.Install{one} })
	return one, nil
}

// List lets the machine come a step further after each look.
func (*machines) Try(api.InstallRequest) error { return nil }

func (m *machines) List() []api.Install {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := slices.Clone(m.installs)
	for i := range m.installs {
		switch next := &m.installs[i]; {
		case next.State == api.InstallOrdered && next.Erase == nil:
			next.State, next.Message = api.InstallAsking, "/dev/sda has a partition table on it"
			next.Disks = []api.InstallDisk{{Path: "/dev/sda", Model: "QEMU HARDDISK", Serial: "S1", Size: 40 * api.GiB, Content: "a partition table"}, {Path: "/dev/sdb", Model: "other", Size: 10 * api.GiB}}
		case next.State == api.InstallOrdered:
			next.State, next.Message, next.Percent = api.InstallWriting, "/dev/sda", 45
		case next.State == api.InstallWriting:
			next.State, next.Message = api.InstallJoined, ""
		}
	}
	return out
}

func (*machines) Erase(string, api.EraseRequest) (api.Install, error) {
	return api.Install{}, errors.ErrUnsupported
}

func (m *machines) Cancel(string) error {
	m.locked(func() { m.installs = nil })
	return nil
}

// packageLists lack the package helo, and cannot be read for the package unseen.
type packageLists struct{}

func (packageLists) Check(_ context.Context, r rolls.Recipe) ([]rolls.PackageProblem, error) {
	for _, p := range r.Packages() {
		switch p.Name {
		case "helo":
			return []rolls.PackageProblem{{Name: p.Name, Roll: p.Roll, Detail: "no such package: helo", Want: "perhaps hello"}}, nil
		case "unseen":
			return nil, errors.New("it has no lists")
		}
	}
	return nil, nil
}

func (packageLists) search(_ context.Context, _, words string, _ int) ([]api.Package, error) {
	if words != "fortran compiler" {
		return nil, nil
	}
	return []api.Package{{Name: "gfortran", Version: "4:12.2.0-3", Size: 16 * api.KiB, SizeBytes: 16 << 10, Description: "GNU Fortran 95 compiler"}}, nil
}
