//go:build rooted

package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/test/testbed"
)

// echoMax is how long a shell on a console may take to answer one line.
const echoMax = 10 * time.Second

// mustServeConsolesWhileMixed upgrades all hosts but the frontend's, and uses the consoles of both nodes through each
// host: first with the old host as the leader, then with a new one. The hosts then go back to the release.
func (c *running) mustServeConsolesWhileMixed(ctx context.Context, token string) {
	c.t.Helper()
	began := time.Now()
	clients := c.clientsOfEachHost(ctx, token)
	r, _, err := clients[c.bed.Hosts[0].Name].Reservation(ctx, keptName, 0, 0)
	if err != nil {
		c.t.Fatal(err)
	}
	oldHost := r.Nodes[0].Host
	if r.Nodes[1].Host == oldHost {
		c.t.Fatalf("both nodes run on %s", oldHost)
	}
	var leader string
	restart := func(host string) {
		c.restart(ctx, host, false)
		leader = c.awaitLeader(ctx, clients[host])
	}
	restartOthers := func() {
		for _, h := range c.bed.Hosts {
			if h.Name != oldHost {
				restart(h.Name)
			}
		}
	}

	oldProgram, err := os.ReadFile(filepath.Join(c.bin, "vcnd"))
	if err != nil {
		c.t.Fatal(err)
	}
	c.install("vcnd")
	restartOthers()
	for leader != oldHost {
		restart(leader)
	}
	c.mustServeConsoles(ctx, clients, r.Nodes, "the leader "+oldHost+" is old")

	if err := c.put("vcnd", oldProgram); err != nil {
		c.t.Fatal(err)
	}
	for leader == oldHost {
		restart(oldHost)
	}
	c.mustServeConsoles(ctx, clients, r.Nodes, "only "+oldHost+" is old, and "+leader+" leads")

	restartOthers()
	c.t.Logf("consoles work with mixed versions, after %v", time.Since(began).Round(time.Second))
}

func (c *running) mustServeConsoles(ctx context.Context, clients map[string]*client.Client, nodes []api.Node, when string) {
	c.t.Helper()
	for entry, through := range clients {
		for _, n := range nodes {
			what := fmt.Sprintf("the console of %s on %s through %s, while %s", n.Name, n.Host, entry, when)
			if err := testbed.Wait(ctx, time.Minute, what, func() (bool, string) {
				err := useConsole(ctx, through, n.Name)
				return err == nil, fmt.Sprint(err)
			}); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}

// clientsOfEachHost returns clients that know one host only, by its name.
func (w *walk) clientsOfEachHost(ctx context.Context, token string) map[string]*client.Client {
	w.t.Helper()
	parsed, err := api.ParseToken(token)
	if err != nil {
		w.t.Fatal(err)
	}
	ca, err := client.FetchCA(ctx, w.bed.Hosts[0].API(), parsed.CAFingerprint)
	if err != nil {
		w.t.Fatal(err)
	}
	clients := map[string]*client.Client{}
	for _, h := range w.bed.Hosts {
		c, err := client.New(client.Config{Hosts: []string{h.API()}, CA: ca, Token: token, Project: "studio"})
		if err != nil {
			w.t.Fatal(err)
		}
		w.t.Cleanup(c.Close)
		clients[h.Name] = c
	}
	return clients
}

// awaitLeader waits until a host answers and all hosts are ready, and returns the leader's name.
func (w *walk) awaitLeader(ctx context.Context, through *client.Client) (leader string) {
	w.t.Helper()
	if err := testbed.Wait(ctx, time.Minute, "all hosts to be ready", func() (bool, string) {
		hosts, err := through.ListHosts(ctx)
		i := slices.IndexFunc(hosts, func(h api.Host) bool { return h.Raft == "leader" })
		if i < 0 {
			return false, fmt.Sprint("no host leads: ", err)
		}
		leader = hosts[i].Name
		return !slices.ContainsFunc(hosts, func(h api.Host) bool { return !h.Ready }), fmt.Sprint(hosts)
	}); err != nil {
		w.t.Fatal(err)
	}
	return leader
}

// useConsole types a command at a node's terminal, and looks for its output there and in the console's text.
func useConsole(ctx context.Context, c *client.Client, node string) error {
	ctx, cancel := context.WithTimeout(ctx, echoMax)
	defer cancel()
	terminal, err := c.Terminal(ctx, keptName, node)
	if err != nil {
		return err
	}
	defer terminal.Close()
	if err := terminal.TakeOver(ctx); err != nil { // the seat before may not be given up yet
		return err
	}
	mark := time.Now().UnixNano()
	if err := terminal.Type(ctx, fmt.Appendf(nil, "echo %d-$((6*7))\r", mark)); err != nil {
		return err
	}
	want := fmt.Sprint(mark, "-42")
	for screen := ""; !strings.Contains(screen, want); {
		written, _, err := terminal.Next(ctx)
		if err != nil {
			return fmt.Errorf("the terminal shows %q: %w", screen, err)
		}
		screen += string(written)
	}
	console, err := c.Console(ctx, keptName, node, 20)
	if err == nil && !strings.Contains(console.Text, want) {
		err = fmt.Errorf("the console's text is %q, without %s", console.Text, want)
	}
	return err
}
