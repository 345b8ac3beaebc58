//go:build rooted || lab

package netlink

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/api"
	"vcn/hostops"
)

var (
	listed   = station{gateway.mac, "203.0.113.7"}
	stranger = station{gateway.mac, "198.51.100.8"}
	carrier  = station{gateway.mac, "192.0.2.1"} // the address of the frontend's host
)

func packet(from, to station, protocol byte, payload ...[]byte) frame {
	_, source := from.bytes()
	_, target := to.bytes()
	return func(word string) []byte {
		body := append(slices.Concat(payload...), word...)
		return summed(ether(from, to, unix.ETH_P_IP, []byte{ipPlain, 0}, be16(20+len(body)), []byte{0, 0, 0, 0, 64, protocol, 0, 0}, source, target, body)(""))
	}
}

func segment(from station, fromPort int, to station, toPort int, flags byte) frame {
	return packet(from, to, unix.IPPROTO_TCP, be16(fromPort), be16(toPort), []byte{8: 0x50, flags, 15: 0})
}

func datagram(from station, fromPort int, to station, toPort int) frame {
	return packet(from, to, unix.IPPROTO_UDP, be16(fromPort), be16(toPort), make([]byte, 4))
}

func icmp(from, to station, kind byte) frame {
	return packet(from, to, unix.IPPROTO_ICMP, []byte{kind, 7: 0})
}

func tooBig(from, to station, quoted frame) frame {
	return packet(from, to, unix.IPPROTO_ICMP, []byte{icmpUnreachable, 4, 7: 0}, quoted("")[etherBytes:])
}

func perimeterOf(t testing.TB, reach, from string) *hostops.Perimeter {
	if reach == "all" && from == "all" {
		return nil
	}
	rules := func(list string) (out []hostops.Rule) {
		for text := range strings.FieldsSeq(strings.TrimPrefix(list, "none")) {
			r, err := api.ParseRule(text)
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, hostops.Rule{Net: r.Net, Ports: hostops.Ports(r.Ports)})
		}
		return out
	}
	return &hostops.Perimeter{Reach: rules(reach), From: rules(from)}
}

// closedRig is a frontend and a router on the public bridge of one host.
type closedRig struct {
	*testing.T
	driver, host        string
	d                   *Driver
	card                hostops.PublicCard
	front, router, side *wiretap
}

func (r *closedRig) restart() {
	r.d = driverIn(r, r.driver, r.host, 1, func(c *Config) { c.PublicBridge = "pub" })
}

func (r *closedRig) bind(reach, from string) {
	r.Helper()
	r.card.Closed = perimeterOf(r, reach, from)
	if err := r.d.Bind(r.Context(), []hostops.PublicCard{r.card}); err != nil {
		r.Fatal(err)
	}
}

// arrives sends a frame from the side that has its source. A frame of the host follows it, and shows that
// it has had its time.
func (r *closedRig) arrives(f frame) bool {
	word := fmt.Sprintf("<frame %d>", serial.Add(1))
	from, to, behind := r.front, r.router, r.side
	last := segment(carrier, 50000, own, sshPort, tcpSYN)
	if mac, _ := own.bytes(); !bytes.HasPrefix(f("")[etherFrom:], mac) {
		from, to, behind = r.router, r.front, r.router
	} else {
		last = udp(station{"52:54:00:00:00:01", carrier.ip}, gateway, 9)
	}
	from.send(r, f(word+"!"))
	behind.send(r, last(word+"."))
	if !eventually(func() bool { return len(to.found(word+".")) > 0 }) {
		r.Fatal("the host's own frames do not pass")
	}
	return len(to.found(word+"!")) > 0
}

func (r *closedRig) passes(what string, f frame) {
	if r.Helper(); !r.arrives(f) {
		r.Errorf("%s is dropped", what)
	}
}

func (r *closedRig) drops(what string, f frame) {
	if r.Helper(); r.arrives(f) {
		r.Errorf("%s passes", what)
	}
}

func closedTaps(t *testing.T, driver string) {
	h, router := publicHost(t, onSwitch)
	r := &closedRig{T: t, driver: driver, host: h[0], router: router, side: wiretapOn(t, h[0], "pub"),
		card: hostops.PublicCard{Node: hostops.LeasedNode{Reservation: "r", Node: "frontend", Generation: 1}, MAC: own.mac, Address: own.ip}}
	if r.restart(); !r.d.CanClose() {
		t.Fatal("this kernel cannot close clusters")
	}
	r.bind("none", "none")
	r.front = plug(t, r.host, r.card.Node)
	r.drops("a packet of a tap that has no guard yet", udp(own, stranger, 53))
	for name, part := range map[string]func(){
		"only listed servers are reached":        r.onlyListed,
		"only answers pass against a closed way": r.onlyAnswers,
		"changes hold for old connections":       r.changes,
		"fragments follow their first":           r.fragments,
		"ARP carries no data":                    r.arpIsBare,
		"the host reaches sshd alone":            r.hostsWay,
		"the longest lists work":                 r.longest,
		"a change leaves no gap":                 r.noGap,
	} {
		t.Run(name, func(t *testing.T) {
			r.T = t
			r.bind("all", "all") // forgets all flows
			part()
		})
	}
}

func (r *closedRig) onlyListed() {
	r.bind("203.0.113.7:27000-27001 203.0.113.7:53/udp", "none")
	for port, check := range map[int]func(string, frame){26999: r.drops, 27000: r.passes, 27001: r.passes, 27002: r.drops, 53: r.drops} {
		check(fmt.Sprint("TCP to port ", port), segment(own, 40000, listed, port, tcpSYN))
	}
	r.passes("the server's part of a connection from before a migration", segment(listed, 27000, own, 40001, tcpACK))
	r.drops("a connection from the listed port", segment(listed, 27000, own, sshPort, tcpSYN))
	r.drops("UDP to a port for TCP", udp(own, listed, 27000))
	r.drops("a ping of the server", icmp(own, listed, icmpEcho))
	r.drops("another server", segment(own, 40000, stranger, 27000, tcpSYN))
	r.drops("a packet with options", udpAfter(8, own, listed, 53))
	r.passes("a router's error", tooBig(gateway, own, segment(own, 40000, listed, 27000, tcpACK)))
	r.drops("an error about no flow", tooBig(gateway, own, segment(own, 40002, listed, 27000, tcpACK)))
	r.drops("an error to a stranger", tooBig(own, stranger, segment(own, 40000, listed, 27000, tcpACK)))

	r.bind("all", "203.0.113.0/24")
	if got := passing(r.T, r.front, r.router, udp(own, gateway, 53), forbiddenOut(r.driver)); len(got) > 0 {
		r.Errorf("the frontend sends %q, which an open one may not", got)
	}
	// A load beyond the end of a frame would pass it.
	for _, f := range []frame{segment(stranger, 1, own, 2, tcpSYN), tooBig(stranger, own, udp(own, stranger, 53))} {
		for end := ipEnd; end <= min(len(f("")), icmpQuote+28); end++ {
			r.router.send(r, f.with(ipLength, end-etherBytes).with(ipID, 'i'<<8|'d')("")[:end])
		}
	}
	if r.passes("a listed visitor", udp(listed, own, 53)); len(r.front.found("id\x00\x00\x40")) > 0 {
		r.Error("a stranger's short frame passes")
	}
}

func (r *closedRig) onlyAnswers() {
	for _, c := range []struct {
		reach, from    string
		client, server station
	}{{"none", "all", stranger, own}, {"all", "none", own, stranger}} {
		r.bind(c.reach, c.from)
		for name, f := range map[string][2]frame{
			"TCP":  {segment(c.client, 4000, c.server, 8888, tcpSYN), segment(c.server, 8888, c.client, 4000, tcpSYN|tcpACK)},
			"UDP":  {datagram(c.client, 4000, c.server, 53), datagram(c.server, 53, c.client, 4000)},
			"ping": {icmp(c.client, c.server, icmpEcho), icmp(c.server, c.client, 0)},
		} {
			r.drops(name+": an unasked answer of "+c.server.ip, f[1])
			r.passes(name+": a request of "+c.client.ip, f[0])
			r.passes(name+": the answer of "+c.server.ip, f[1])
		}
		r.drops("an answer to another port", segment(c.server, 8888, c.client, 4001, tcpACK))
		r.drops("a new connection on the ports of a flow", segment(c.server, 8888, c.client, 4000, tcpSYN))
		r.drops("a ping back", icmp(c.server, c.client, icmpEcho))
		r.bind("all", "all")
	}
}

func (r *closedRig) changes() {
	r.bind("198.51.100.8", "all")
	r.passes("a connection", segment(own, 40000, stranger, 443, tcpSYN))
	r.passes("a login from before the guard", segment(listed, 40000, own, sshPort, tcpACK))
	r.restart()
	r.bind("none", "all")
	r.passes("the login, after a restart and a change,", segment(own, sshPort, listed, 40000, tcpACK))
	r.arrives(segment(stranger, 443, own, 40000, tcpACK))
	r.drops("a connection that has lost its rule", segment(own, 40000, stranger, 443, tcpACK))
	r.bind("none", "none")
	r.drops("a login that has lost its rule", segment(own, sshPort, listed, 40000, tcpACK))
	if n, err := r.d.Dropped(r.Context(), r.card.Node); n != 2 || err != nil {
		r.Errorf("%d packets were dropped, want 2: %v", n, err)
	}
	in(r, r.host, func(h *nl.Handle) {
		mac, address, _ := r.card.Parse()
		open := newPublicGuard(mac, address, nil, nil, nil)
		if tap, _ := link(h, publicTap(r.card.Node)); open.learn() != nil || open.ensure(h, tap) != nil {
			r.Error("the guard cannot be replaced")
		}
	})
	r.drops("a packet through the guard of an older release", udp(own, stranger, 53))
}

func (r *closedRig) fragments() {
	r.bind("203.0.113.7:53/udp 203.0.113.7:80", "none")
	later := udp(own, listed, 99).with(ipFragment, 185)
	r.drops("a first fragment to another port", udp(own, listed, 54).with(ipFragment, moreFragments))
	r.drops("its later fragment", later)
	r.passes("a first fragment", udp(own, listed, 53).with(ipFragment, moreFragments))
	r.passes("its later fragment", later)
	r.drops("a fragment of another packet", later.with(ipID, 1))
	r.drops("a fragment to a stranger", udp(own, stranger, 53).with(ipFragment, 185))
	r.drops("a fragment of TCP", segment(own, 40000, listed, 80, tcpSYN).with(ipFragment, moreFragments))
}

func (r *closedRig) arpIsBare() {
	r.bind("none", "none")
	for _, c := range []struct {
		who      station
		protocol int
		from, to *wiretap
	}{{own, unix.ETH_P_ARP, r.front, r.router}, {own, unix.ETH_P_RARP, r.front, r.router}, {gateway, unix.ETH_P_ARP, r.router, r.front}} {
		f := arp(c.who, c.who, c.protocol, map[int]int{unix.ETH_P_ARP: 1, unix.ETH_P_RARP: rarpRequest}[c.protocol])
		c.from.send(r, f.with(arpToMAC, 0x1234)("<padding>"))
		want := f("")
		copy(want[arpToMAC:arpTo], want[etherTo:])
		if !eventually(func() bool { return len(c.to.found(string(want))) > 0 }) || len(c.to.found("<padding>")) > 0 {
			r.Errorf("protocol %#x of %s does not arrive bare", c.protocol, c.who.ip)
		}
	}
}

func (r *closedRig) hostsWay() {
	r.bind("none", "none")
	r.passes("the host's ssh", segment(carrier, 40000, own, sshPort, tcpSYN))
	r.passes("its answer", segment(own, sshPort, carrier, 40000, tcpSYN|tcpACK))
	r.drops("a connection to the host from port 22", segment(own, sshPort, carrier, 7443, tcpSYN))
	r.drops("the host at another port", segment(carrier, 40000, own, 80, tcpSYN))
	r.drops("a stranger's ssh", segment(stranger, 40000, own, sshPort, tcpSYN))

	batch(r, r.host, "addr add 192.0.2.5/32 dev pub", "route add 192.0.2.0/24 dev pub src 192.0.2.5 table 22", "rule add ipproto tcp dport 22 lookup 22")
	defer run(r, r.host, "ip rule del lookup 22")
	r.bind("none", carrier.ip)
	r.passes("the host's ssh by a route for that port", segment(station{gateway.mac, "192.0.2.5"}, 40000, own, sshPort, tcpSYN))
}

// longestList has the most rules, of which only the last is for an address and a TCP port.
func longestList(address string, port int) (rules string) {
	for i := range api.RulesMax - 1 {
		rules += fmt.Sprintf("10.0.%d.0/%d:%d-%d ", i, 24+i%9, 100*i+1, 100*i+50)
	}
	return rules + fmt.Sprintf("%s:%d", address, port)
}

func (r *closedRig) longest() {
	r.bind(longestList(listed.ip, 80), longestList(stranger.ip, 443))
	r.passes("the last server", segment(own, 40000, listed, 80, tcpSYN))
	r.passes("the last visitor", segment(stranger, 40000, own, 443, tcpSYN))
	r.drops("the visitor as a server", segment(own, 40000, stranger, 443, tcpSYN))
}

func (r *closedRig) noGap() {
	r.bind("none", "none")
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for f := udp(stranger, own, 53)("<gap>"); ; {
			select {
			case <-stop:
				return
			default:
				_ = unix.Sendto(r.router.fd, f, 0, &unix.SockaddrLinklayer{Ifindex: r.router.index, Halen: 6})
			}
		}
	}()
	for port := range 5 {
		r.bind(fmt.Sprint("203.0.113.7:", port+1), "none")
	}
	close(stop)
	<-stopped
	if r.drops("a stranger", udp(stranger, own, 53)); len(r.front.found("<gap>")) > 0 {
		r.Error("packets pass while the rules change")
	}
}

// BenchmarkClosedTap sends TCP through the longest lists and through an open guard in turns. No guest slows it.
func BenchmarkClosedTap(b *testing.B) {
	h, front := hosts(b, 2, 9000), newNetns(b)
	card := hostops.PublicCard{Node: hostops.LeasedNode{Reservation: "r", Node: "frontend", Generation: 1}, MAC: own.mac, Address: own.ip}
	batch(b, h[0], "link add pub up type bridge", "link set eth0 master pub",
		"link add "+publicTap(card.Node)+" type veth peer name eth0 netns "+front, "link set "+publicTap(card.Node)+" master pub up")
	batch(b, front, "link set eth0 address "+own.mac+" up", "addr add "+own.ip+"/24 dev eth0")
	d := driverIn(b, VXLAN, h[0], 1, func(c *Config) { c.PublicBridge = "pub" })
	check := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	var sink net.Listener
	var sender net.Conn
	check(inNetns("/run/netns/"+h[1], func(*nl.Handle) (err error) { sink, err = net.Listen("tcp4", "192.0.2.2:9"); return err }))
	defer sink.Close()
	check(inNetns("/run/netns/"+front, func(*nl.Handle) (err error) { sender, err = net.Dial("tcp4", "192.0.2.2:9"); return err }))
	defer sender.Close()
	receiver, err := sink.Accept()
	check(errors.Join(err, sender.SetDeadline(time.Now().Add(5*time.Minute))))
	defer receiver.Close()
	go io.Copy(io.Discard, receiver)

	list := longestList("192.0.2.2", 9)
	closed, mib := perimeterOf(b, list, list), make([]byte, 1<<20)
	took, turns := map[*hostops.Perimeter]time.Duration{}, 8
	if testing.Short() {
		turns = 1
	}
	const turnMiB = 256
	for b.Loop() {
		for _, card.Closed = range slices.Repeat([]*hostops.Perimeter{closed, nil}, turns) {
			check(d.Bind(b.Context(), []hostops.PublicCard{card}))
			began := time.Now()
			for range turnMiB {
				_, err := sender.Write(mib)
				check(err)
			}
			took[card.Closed] += time.Since(began)
		}
	}
	b.ReportMetric(float64(b.N*turns*turnMiB)/took[closed].Seconds(), "MiB/s")
	b.ReportMetric(took[nil].Seconds()/took[closed].Seconds(), "of-open")
}
