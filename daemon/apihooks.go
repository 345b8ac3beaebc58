package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"vcn/api"
	"vcn/daemon/bugreport"
	"vcn/daemon/httpapi"
	"vcn/daemon/process"
	"vcn/hostops"
	"vcn/rolls"
)

// searchPackages finds packages in this host's lists of a system.
func (d *Daemon) searchPackages(ctx context.Context, name, words string, limit int) ([]api.Package, error) {
	system, err := rolls.ParseSystem(name)
	if err != nil {
		return nil, err
	}
	found, err := d.machine.Archive[system].Search(ctx, words, limit)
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

// frontendDialTimeMax bounds the wait for a frontend's first answer.
const frontendDialTimeMax = 10 * time.Second

// dialFrontend connects to the ssh port of a frontend of this host, and to nothing else.
func (d *Daemon) dialFrontend(ctx context.Context, reservation string) (net.Conn, error) {
	address, ok := d.agent.FrontendAddress(reservation)
	if !ok {
		return nil, &api.Problem{Status: http.StatusServiceUnavailable, Code: api.CodeConflict, Detail: "the frontend is not on host " + d.cfg.Name + " now", Next: "try again in a moment"}
	}
	conn, err := (&net.Dialer{Timeout: frontendDialTimeMax}).DialContext(ctx, "tcp", net.JoinHostPort(address, "22"))
	if err != nil {
		return nil, frontendProblem(d.cfg.Name, address, d.agent.FrontendTrouble(reservation), err)
	}
	return conn, nil
}

// frontendProblem says to people why a host does not reach a frontend. trouble is what the host knows to be wrong
// with it. Without any, a route that a firewall blocks looks the same as a frontend that hangs.
func frontendProblem(host, address, trouble string, err error) *api.Problem {
	remedy := "an operator has to give host " + host + " a route to port 22 of the public network: see docs/howto/networks.md#the-route-to-the-frontends"
	p := &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict}
	switch {
	case errors.Is(err, syscall.ENETUNREACH):
		p.Detail, p.Next = "host "+host+" has no route to the frontend's address "+address, remedy
	case errors.Is(err, syscall.ECONNREFUSED):
		p.Detail, p.Next = "the frontend takes no ssh connections now", "it may be starting; try again in a moment"
	case trouble != "":
		p.Detail = "the frontend does not answer: " + trouble
		p.Advise(api.Step("try again when it is ready%s", api.Hint("vcnctl show and vcnctl events say more")))
	default:
		p.Detail, p.Next = "the frontend does not answer at "+address, "it may be starting; try again in a moment. If ssh reaches it from elsewhere, "+remedy
	}
	return p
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
			DroppedPackets: m.Dropped,
		}}
		if m.MemoryUsedBytes >= 0 {
			out[i].MemoryUsedBytes = &m.MemoryUsedBytes
		}
	}
	return out, nil
}

func (d *Daemon) loadHistory(reservation string) api.LoadHistory {
	return d.agent.LoadHistory(reservation)
}

func (d *Daemon) dayOfLoad(reservation string) api.LoadHistory { return d.agent.DayOfLoad(reservation) }

// answerTime lets the answer reach the caller who asked for a restart.
const answerTime = 100 * time.Millisecond

// restartPart starts this daemon anew, or the target process.
func (d *Daemon) restartPart(ctx context.Context, target bool) error {
	if v := d.program.Newer(ctx, os.Getpid()); strings.HasPrefix(v, process.DoesNotRun) {
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "on host " + d.cfg.Name + " is installed " + v, Next: "install the package there again"}
	}
	if !target {
		time.AfterFunc(answerTime, func() { d.restart(process.ErrRestart) })
		return nil
	}
	if d.machine.Targets == nil {
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "host " + d.cfg.Name + " serves no disks", Next: "only hosts of class storage do"}
	}
	if err := d.machine.Targets.Restart(ctx); err != nil {
		return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: fmt.Sprintf("the target process of host %s cannot restart itself: %s", d.cfg.Name, strings.TrimSpace(err.Error())),
			Next: "run on it: systemctl restart vcnd-target"}
	}
	return nil
}

func (d *Daemon) reportPart(lines int) (bugreport.HostPart, error) {
	return bugreport.OwnPart(Version, d.cfg, &d.logTail, lines)
}

func (d *Daemon) imagePackages(ctx context.Context, digest string) (api.ImagePackages, error) {
	image, err := d.machine.Images.Get(ctx, digest)
	m := image.Manifest
	sources := map[string]api.SourcePackage{}
	for name, source := range m.Sources {
		sources[name] = api.SourcePackage(source)
	}
	return api.ImagePackages{Digest: m.Digest, Appliance: m.Appliance, OS: m.System.String(), Rolls: m.Rolls, Packages: m.Packages,
		Sources: sources, Kernel: m.Kernel, StaleSources: m.StaleSources}, err
}

// packagesOnHosts is the leader's way to the packages of an image. The API server is made after the leader.
func (d *Daemon) packagesOnHosts(ctx context.Context, digest string, hosts []string) (api.ImagePackages, error) {
	return d.web.AskPackages(ctx, d.state.View(), digest, hosts)
}
