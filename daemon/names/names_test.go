package names

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/miekg/dns"
)

// lookup knows lab of physics, which runs, and idle, which does not.
func lookup(_ context.Context, project, name string) (netip.Addr, bool, error) {
	switch project + "/" + name {
	case "physics/lab":
		return netip.MustParseAddr("192.0.2.10"), true, nil
	case "physics/six":
		return netip.MustParseAddr("2001:db8::10"), true, nil
	case "physics/idle":
		return netip.Addr{}, true, nil
	case "physics/broken":
		return netip.Addr{}, false, errors.New("no host leads")
	}
	return netip.Addr{}, false, nil
}

// serve runs a server on loopback and returns its address.
func serve(t *testing.T, moreServers ...string) string {
	t.Helper()
	s := New(Config{Zone: "clusters.example.org", NameServers: append([]string{"ns1.example.org", "ns2.example.org"}, moreServers...), Lookup: lookup,
		Apps: "apps.web.clusters.example.org", AppsAddress: netip.MustParseAddr("192.0.2.1"), Log: slog.New(slog.DiscardHandler)})
	packets, streams := listen(t)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.serve(ctx, packets, streams) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("the server ends with %v", err)
		}
	})
	return packets.LocalAddr().String()
}

// listen finds a port that is free for UDP and TCP.
func listen(t *testing.T) (net.PacketConn, net.Listener) {
	t.Helper()
	for range 100 {
		packets, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		streams, err := net.Listen("tcp", packets.LocalAddr().String())
		if err == nil {
			return packets, streams
		}
		packets.Close()
	}
	t.Fatal("no port is free for UDP and TCP")
	return nil, nil
}

func TestNamesAreAnsweredAsResolversExpect(t *testing.T) {
	at := serve(t)
	for _, c := range []struct {
		name      string
		kind      uint16
		rcode     int
		answer    string // the first one's data
		authority bool   // the zone's SOA, so that resolvers know how long there is nothing
	}{
		{"lab.physics.clusters.example.org.", dns.TypeA, dns.RcodeSuccess, "192.0.2.10", false},
		{"LAB.Physics.Clusters.Example.ORG.", dns.TypeA, dns.RcodeSuccess, "192.0.2.10", false},
		{"six.physics.clusters.example.org.", dns.TypeAAAA, dns.RcodeSuccess, "2001:db8::10", false},
		{"lab.physics.clusters.example.org.", dns.TypeAAAA, dns.RcodeSuccess, "", true},
		{"idle.physics.clusters.example.org.", dns.TypeA, dns.RcodeSuccess, "", true},
		{"nothing.physics.clusters.example.org.", dns.TypeA, dns.RcodeNameError, "", true},
		{"a.b.c.clusters.example.org.", dns.TypeA, dns.RcodeNameError, "", true},
		{"jupyter-1.Apps.web.clusters.example.org.", dns.TypeA, dns.RcodeSuccess, "192.0.2.1", false},
		{"jupyter-1.apps.web.clusters.example.org.", dns.TypeAAAA, dns.RcodeSuccess, "", true},
		{"apps.web.clusters.example.org.", dns.TypeA, dns.RcodeSuccess, "", true},
		{"physics.clusters.example.org.", dns.TypeA, dns.RcodeSuccess, "", true},
		{"broken.physics.clusters.example.org.", dns.TypeA, dns.RcodeServerFailure, "", false},
		{"clusters.example.org.", dns.TypeNS, dns.RcodeSuccess, "ns1.example.org.", false},
		{"clusters.example.org.", dns.TypeSOA, dns.RcodeSuccess, "ns1.example.org. hostmaster.clusters.example.org. 1 3600 3600 86400 30", false},
		{"example.org.", dns.TypeA, dns.RcodeRefused, "", false},
		{"notclusters.example.org.", dns.TypeA, dns.RcodeRefused, "", false},
	} {
		for _, network := range []string{"udp", "tcp"} {
			q := new(dns.Msg).SetQuestion(c.name, c.kind)
			a, _, err := (&dns.Client{Net: network}).Exchange(q, at)
			if err != nil {
				t.Fatalf("%s %s over %s: %v", c.name, dns.TypeToString[c.kind], network, err)
			}
			got := ""
			if len(a.Answer) > 0 {
				got = a.Answer[0].String()[len(a.Answer[0].Header().String()):]
			}
			if a.Rcode != c.rcode || got != c.answer || (len(a.Ns) == 1) != c.authority {
				t.Errorf("%s %s over %s: %s, want %s with %q", c.name, dns.TypeToString[c.kind], network, a, dns.RcodeToString[c.rcode], c.answer)
			}
		}
	}
}

func TestUnusualMessagesAreAnsweredAsTheStandardsSay(t *testing.T) {
	long := func(c string) string { return strings.Repeat(strings.Repeat(c, 60)+".", 3) + "org" }
	at := serve(t, long("a"), long("b"), long("c"))
	edns := func(q *dns.Msg) *dns.OPT { return q.SetEdns0(4096, true).IsEdns0() }
	for name, c := range map[string]struct {
		change    func(*dns.Msg)
		rcode     int
		truncated bool
	}{
		"a later EDNS":           {func(q *dns.Msg) { edns(q).SetVersion(1) }, dns.RcodeBadVers, false},
		"EDNS twice":             {func(q *dns.Msg) { edns(q); edns(q) }, dns.RcodeFormatError, false},
		"a padded question":      {func(q *dns.Msg) { edns(q).Option = []dns.EDNS0{&dns.EDNS0_PADDING{Padding: make([]byte, 900)}} }, dns.RcodeSuccess, false},
		"a transfer":             {func(q *dns.Msg) { q.Question[0].Qtype = dns.TypeAXFR }, dns.RcodeRefused, false},
		"a transfer of changes":  {func(q *dns.Msg) { q.Question[0].Qtype = dns.TypeIXFR }, dns.RcodeRefused, false},
		"a notice":               {func(q *dns.Msg) { q.Opcode = dns.OpcodeNotify }, dns.RcodeNotImplemented, false},
		"a long answer, no EDNS": {func(*dns.Msg) {}, dns.RcodeSuccess, true},
	} {
		for _, network := range []string{"udp", "tcp"} {
			q := new(dns.Msg).SetQuestion("clusters.example.org.", dns.TypeNS)
			c.change(q)
			a, _, err := (&dns.Client{Net: network}).Exchange(q, at)
			if err != nil {
				t.Fatalf("%s over %s: %v", name, network, err)
			}
			opt := a.IsEdns0()
			if a.Rcode != c.rcode || a.Truncated != (c.truncated && network == "udp") || (len(a.Answer) > 0) != (c.rcode == dns.RcodeSuccess) ||
				q.IsEdns0() != nil && (opt == nil || opt.Version() != 0 || !opt.Do()) {
				t.Errorf("%s over %s: %s", name, network, a)
			}
		}
	}
}

func TestServeSaysWhatKeepsItFromListening(t *testing.T) {
	taken, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	if err := New(Config{Zone: "x"}).Serve(t.Context(), taken.LocalAddr().String()); err == nil {
		t.Error("two servers share a port")
	}
}
