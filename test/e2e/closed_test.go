//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"golang.org/x/sys/unix"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/config"
	"vcn/test/browser"
	"vcn/test/testbed"
)

// rulesHoldMax is how long a change of a project's rules may take.
const rulesHoldMax = 10 * time.Second

// onPublic returns an address and port of the public network, outside the pool.
func onPublic(last, port int) string {
	return fmt.Sprintf("198.19.%d.%d:%d", subnetFirst+slot, last, port)
}

// listenOutside listens in a new namespace on the public network.
func listenOutside(tb testing.TB, servers ...string) (all []net.Listener) {
	ns := outsideNamespace()
	removeOutsideNamespace() // that of a run that was killed
	tb.Cleanup(removeOutsideNamespace)
	script := fmt.Sprintf(`ip netns add %[1]s; ip -n %[2]s link add site type veth peer name eth0 netns %[1]s
ip -n %[2]s link set site master pub up; ip -n %[1]s link set eth0 up
for server; do ip -n %[1]s addr replace ${server%%:*}/24 dev eth0; done`, ns, bedName+"-sw")
	if out, err := exec.Command("sh", append([]string{"-ec", script, "sh"}, servers...)...).CombinedOutput(); err != nil {
		tb.Fatalf("%v: %s", err, out)
	}
	there, err := os.Open("/run/netns/" + ns)
	if err != nil {
		tb.Fatal(err)
	}
	defer there.Close()
	runtime.LockOSThread()
	here, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		tb.Fatal(err)
	}
	defer here.Close()
	enter := func(ns *os.File) {
		if err := unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET); err != nil {
			tb.Fatal(err)
		}
	}
	enter(there)
	for _, server := range servers {
		l, err := net.Listen("tcp4", server)
		if err != nil {
			tb.Fatal(err)
		}
		tb.Cleanup(func() { l.Close() })
		all = append(all, l)
	}
	enter(here)
	runtime.UnlockOSThread()
	return all
}

// ward is a project whose cluster is closed, beside an open cluster.
type ward struct {
	login
	servers []string // the first is the site's proxy
}

// TestClosedCluster closes a project, whose root then tries to get out.
func TestClosedCluster(t *testing.T) {
	w := &ward{login: newLogin(t), servers: []string{onPublic(150, 3128), onPublic(150, 80), onPublic(151, 3128)}}
	startHosts(t, func(c *testbed.Config) {
		c.Hosts[3].Classes = []api.Class{api.ClassGateway, api.ClassCompute}
		c.Nodes = func(public string) config.Nodes {
			n := nodesConfig(public)
			n.Proxy = "http://" + w.servers[0]
			return n
		}
	})
	for _, l := range listenOutside(t, w.servers...) {
		go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, "proxied", r.URL) }))
	}
	new(life).serveNames(t)
	ctl(t, "host", "cordon", "host4", "--reason", "both frontends shall have one gateway")
	ctl(t, "project", "create", "ward", "--reach", "none", "--reach-from", "none")
	ctl(t, "project", "create", "e2e")
	ctl(t, w.reserve("ward", "ward", 1)...)
	ctl(t, w.reserve("open", "e2e", 0)...)
	awaitState(t, "ward", api.StateActive, provisionMax)
	w.servers = append(w.servers, awaitState(t, "open", api.StateActive, provisionMax).Frontend.Address+":22")

	step(t, "it is whole without any rule", w.whole)
	step(t, "root reaches the listed server alone", w.listed)
	step(t, "name servers are closed unless listed", w.names)
	step(t, "its clock is set", func(t *testing.T) { w.hasHostsTime(t, "ward", api.FrontendName) })
	step(t, "it holds without vcnd", w.withoutDaemon)
	step(t, "it holds after a migration", w.migrated)
	step(t, "a notebook runs without any rule", w.notebook)
}

func (l login) reserve(name, project string, workers int) []string {
	return append([]string{"reserve", name, "--project", project, "--user", "alice", "--key", l.key + ".pub", "--rolls", "slurm", "--for", "2h",
		"--workers", fmt.Sprint(workers), "--up-to", fmt.Sprint(workers + 1)}, emulated...)
}

// change changes the project's rules, and waits until this machine finds sshd in a state.
func (w *ward) change(t *testing.T, reach, from, sshd string) {
	t.Helper()
	address := must[api.Reservation](t, "show", "ward").Frontend.Address
	ctl(t, "project", "change", "ward", "--reach", reach, "--reach-from", from)
	until(t, rulesHoldMax, "the new rules to hold", func(context.Context) (bool, string) {
		got := dial(address, "22", 2*time.Second)
		return got == sshd, got
	})
}

// tryServers is a script that prints the servers that take a connection.
func tryServers(servers ...string) string {
	return `for s in ` + strings.Join(servers, " ") + `; do timeout 5 bash -c "<\"/dev/tcp/${s/://}\" && echo $s" 2>/dev/null & done; wait` + "\n"
}

func (w *ward) reachesOnlyTheProxy(t *testing.T, node string) {
	t.Helper()
	if got := w.run(t, askMax, "ward", node, tryServers(w.servers...)); got != w.servers[0]+"\n" {
		t.Errorf("%s reaches %q, want only %s", node, got, w.servers[0])
	}
}

func (w *ward) whole(t *testing.T) {
	if got := ctl(t, "ssh", "ward", "--via", "auto", "-i", w.key, "--", "srun hostname; "+tryServers(w.servers...)); got != "compute-0\n" {
		t.Errorf("a job and the servers say %q", got)
	}
	sshd := must[api.Reservation](t, "show", "ward").Frontend.Address + ":22"
	if got := w.run(t, askMax, "open", api.FrontendName, tryServers(append(w.servers, sshd)...)); len(strings.Fields(got)) != len(w.servers) || strings.Contains(got, sshd) {
		t.Errorf("the open neighbour reaches %q, want all but %s", got, sshd)
	}
	ca, token := saved(t)
	c, err := client.New(client.Config{Hosts: []string{"https://" + bed.Hosts[1].API()}, CA: ca, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx := bounded(t, askMax)
	if err := c.Upload(ctx, "ward", "alice", "note", strings.NewReader("uploaded"), 8, false); err != nil {
		t.Fatal(err)
	}
	shell, err := c.Shell(ctx, "ward", "alice", api.WindowSize{Columns: 80, Rows: 24})
	if err != nil {
		t.Fatal(err)
	}
	defer shell.Close()
	var screen, more []byte
	for err = shell.Type(ctx, []byte("cat note\r")); err == nil && !strings.Contains(string(screen), "uploaded"); screen = append(screen, more...) {
		more, err = shell.Next(ctx)
	}
	if err != nil {
		t.Errorf("the terminal shows %q: %v", screen, err)
	}
	usage, err := c.Usage(ctx, "ward", client.UsageQuery{})
	if err != nil || usage.Nodes[0].Counters == nil || usage.Nodes[0].Counters.DroppedPackets < int64(len(w.servers)) {
		t.Errorf("too few dropped packets: %+v, %v", usage.Nodes, err)
	}
	if got := ctl(t, "show", "ward"); !strings.Contains(got, "Dropped packets:") {
		t.Errorf("show has no dropped packets:\n%s", got)
	}
}

func (w *ward) listed(t *testing.T) {
	w.change(t, w.servers[0], "all", open)
	w.reachesOnlyTheProxy(t, "compute-0")
	const fetch = "/usr/lib/apt/apt-helper download-file http://" + siteName + "/a /tmp/a >&2; cat /tmp/a; srun printenv http_proxy\n"
	if got := w.run(t, askMax, "ward", api.FrontendName, fetch); got != "proxied http://"+siteName+"/a\nhttp://"+w.servers[0]+"\n" {
		t.Errorf("apt and a job say %q", got)
	}
	w.run(t, askMax, "ward", api.FrontendName, "sudo nft flush ruleset && sudo date -s '20 seconds ago'\n")
	w.reachesOnlyTheProxy(t, api.FrontendName)
	w.change(t, "none", "none", dropped)
}

func (w *ward) names(t *testing.T) {
	// The resolver would wait for longer than the command may take.
	const lookUp = "RES_OPTIONS=timeout:30 timeout 20 getent ahostsv4 " + siteName + " >/dev/null; echo $?\n"
	for _, c := range []struct{ also, exit string }{{"," + bed.PublicAddress() + ":53/udp", "0\n"}, {"", "2\n"}} {
		w.change(t, w.servers[0]+c.also, bed.PublicAddress()+":22", open)
		until(t, convergeMax, "a lookup to end with "+c.exit, func(ctx context.Context) (bool, string) {
			out, err := w.shell(ctx, "ward", api.FrontendName, lookUp).Output()
			return string(out) == c.exit, fmt.Sprint(string(out), err)
		})
	}
}

func (w *ward) withoutDaemon(t *testing.T) {
	if err := bed.Hosts[0].Stop(); err != nil {
		t.Fatal(err)
	}
	w.reachesOnlyTheProxy(t, api.FrontendName)
	if err := bed.Hosts[0].Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	ctl(t, "host", "uncordon", "host4")
	awaitHosts(t)
}

func (w *ward) migrated(t *testing.T) {
	ctl(t, "release", "open")
	const bootID = "cat /proc/sys/kernel/random/boot_id\n"
	before := w.run(t, askMax, "ward", api.FrontendName, bootID)
	if out, err := bed.Vcnctl(bounded(t, convergeMax), "host", "drain", "host1", "--reason", "a fan is loud", "--wait"); err != nil {
		t.Fatalf("the drain says %v: %s", err, out)
	}
	awaitWhole(t, "ward")
	now := nodeOf(t, must[api.Reservation](t, "show", "ward"), api.FrontendName)
	if after := ctl(t, "ssh", "ward", "--via", "host", "-i", w.key, "--", bootID); after != before || now.Host != "host4" {
		t.Errorf("the frontend has not migrated: it is on %s, with the boot id %q after %q", now.Host, after, before)
	}
	w.newJobOnEachWorker(t, "ward")
	w.reachesOnlyTheProxy(t, api.FrontendName)
}

func (w *ward) notebook(t *testing.T) {
	ctl(t, "release", "ward")
	ctl(t, "host", "uncordon", "host1")
	ctl(t, "project", "change", "ward", "--reach", "none", "--reach-from", "none")
	ctl(t, "reserve", "exam", "--project", "ward", "--blueprint", "notebook", "--user", "alice", "--key", w.key+".pub", "--for", "2h")
	awaitState(t, "exam", api.StateActive, imagesMax+provisionMax)
	page := browser.Open(t, "https://"+bed.Hosts[1].API()+"/login")
	page.Do(chromedp.Navigate(must[api.AppAddress](t, "open", "exam", "jupyter").URL))
	page.InJupyter()
	page.NewNotebook()
	cell := fmt.Sprintf("import os; print(os.system('timeout 5 bash -c \"</dev/tcp/%s\"') >> 8)", strings.Replace(w.servers[0], ":", "/", 1))
	if got := strings.TrimSpace(page.RunInNotebook(cell)); got != "124" {
		t.Errorf("a connection from the notebook ends with %q, want the timeout's 124", got)
	}
}

// BenchmarkClosedFrontend has one frontend send to a server, closed and open in turns.
func BenchmarkClosedFrontend(b *testing.B) {
	startHosts(b)
	alice, server := newLogin(b), onPublic(150, 9)
	sink := listenOutside(b, server)[0]
	vcnctl := func(args ...string) {
		if _, err := bed.Vcnctl(b.Context(), args...); err != nil {
			b.Fatal(err)
		}
	}
	vcnctl(append(alice.reserve("ward", "e2e", 0), "--wait")...)
	sender := alice.shell(b.Context(), "ward", api.FrontendName, "setsid -f dd if=/dev/zero bs=1M </dev/null 2>/dev/null >/dev/tcp/"+strings.Replace(server, ":", "/", 1)+"\n")
	if out, err := sender.CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	conn, err := sink.Accept()
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()
	const turns, turn = 8, 2 * time.Second
	closed := server + "," + bed.PublicAddress() // with the name server, so that the guest has no change to apply
	mib := map[string]float64{}
	for b.Loop() {
		for i := range 2 * turns {
			reach := []string{closed, "all", "all", closed}[i%4]
			vcnctl("project", "change", "e2e", "--reach", reach)
			awaitClosed(b, reach == closed)
			conn.SetReadDeadline(time.Now().Add(turn))
			n, _ := io.Copy(io.Discard, conn) // it ends at the deadline
			mib[reach] += float64(n) / (1 << 20)
		}
	}
	b.ReportMetric(mib[closed]/float64(b.N)/(turns*turn).Seconds(), "MiB/s")
	b.ReportMetric(mib[closed]/mib["all"], "of-open")
}

// awaitClosed waits until the first host has a closed frontend, or has none.
func awaitClosed(b *testing.B, want bool) {
	err := testbed.Wait(b.Context(), rulesHoldMax, "the new rules to hold", func() (bool, string) {
		out, err := exec.Command("ip", "netns", "exec", bed.Hosts[0].NS, "nft", "list", "tables").CombinedOutput()
		return err == nil && strings.Contains(string(out), "-closed") == want, string(out)
	})
	if err != nil {
		b.Fatal(err)
	}
}
