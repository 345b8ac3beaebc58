package hostcheck

import (
	"context"
	_ "embed"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

const (
	// streamsMax is as many as a worker's NIC has queues. At 10 Gbit/s for each core, they fill 100 Gigabit Ethernet.
	streamsMax  = 16
	ethernetMTU = 1500
	noLink      = "there are no figures between two workers: "
)

//go:embed link.sh
var linkScript string

// worker is a node of a check's cluster, with its host.
type worker struct {
	node model.Node
	host model.Host
}

// findPartner returns a host that has room for a second worker beside that of h. It tries the hosts that follow h
// first, so that one bad host is not everybody's partner.
func (r *run) findPartner(ctx context.Context, h model.Host) (_ model.Host, ok bool) {
	at := slices.IndexFunc(r.able, func(other model.Host) bool { return other.ID == h.ID })
	for _, other := range slices.Concat(r.able[at+1:], r.able[:at]) {
		if !r.mayBePartner(other) {
			continue
		}
		other.Devices = nil // they are not checked, and may be in use
		if _, err := r.reserve(ctx, []model.Host{h, other}, true); err == nil {
			return other, true
		}
	}
	return model.Host{}, false
}

func (r *run) mayBePartner(h model.Host) bool {
	if r.covers(h) && len(r.results[h.ID].Problems) > 0 {
		return false
	}
	return computes(h) && !h.IsCordoned()
}

func computes(h model.Host) bool { return slices.Contains(h.Classes, api.ClassCompute) }

// measureLinks measures from each sound worker to the next, in a ring, or from a single one to its partner's.
func (r *run) measureLinks(ctx context.Context, res model.Reservation, sound []worker, partner *model.Host) {
	switch {
	case len(sound) == 0:
	case len(sound) > 1:
		for i, w := range sound {
			r.measureLink(ctx, res, w, sound[(i+1)%len(sound)])
		}
	case partner == nil:
		r.note(sound[0].host, noLink+"no other host has a working worker, or is in service with room for one")
	default:
		if n, ok := workerOn(res, 1, *partner); ok && n.State == model.NodeReady {
			r.measureLink(ctx, res, sound[0], worker{n, *partner})
		} else {
			r.note(sound[0].host, noLink+"the second worker has not started on %s; run vcnctl host check %[1]s", partner.Name)
		}
	}
}

// measureLink measures between two workers, and then between their hosts. The result is that of the sender's host.
func (r *run) measureLink(ctx context.Context, res model.Reservation, from, to worker) {
	if ctx.Err() != nil {
		return
	}
	r.say("measuring between the workers on %s and %s", from.host.Name, to.host.Name)
	link := api.CheckLink{Peer: to.host.Name, Streams: min(from.node.CPUs, streamsMax)}
	j := linkJob{res.ID, from.node.Name, to.node.Name, exchange{link.Streams, net.JoinHostPort(to.node.PrivateIP, sinkPort)}}
	var err error
	if link.Workers, err = callLinkJob.ask(ctx, r.Checker, res.Nodes[0].Host, j); err != nil {
		r.fail(from.host, fmt.Sprintf("a job between its worker and that on %s has failed: %v", to.host.Name, err),
			fmt.Sprintf("see that both hosts have the same network.mtu, and journalctl -u vcnd on %s and %s", from.host.Name, to.host.Name))
		return
	}
	address, release, err := callAnswer.hold(ctx, r.Checker, to.host.ID, link.Streams)
	defer release()
	if err == nil {
		link.Hosts, err = callLink.ask(ctx, r.Checker, from.host.ID, exchange{link.Streams, address})
	}
	if err != nil {
		r.note(from.host, "%s has no figures of the link to %s, which need TCP %s there: %v", from.host.Name, to.host.Name, sinkPort, err)
	}
	if link.Workers.MTU <= ethernetMTU {
		r.note(from.host, "its worker has MTU %d; MPI and NFS need less processor time with 9000: see docs/howto/networks.md#jumbo-frames", link.Workers.MTU)
	}
	r.results[from.host.ID].Link = &link
}

// exchange is one run of vcn-measure against another that answers at an address and port.
type exchange struct {
	Streams int
	Address string
}

// linkJob is an exchange between two workers, which have the program from an earlier job.
type linkJob struct {
	Reservation, From, To string
	exchange
}

func (s Server) runLinkJob(ctx context.Context, j linkJob) (api.LinkFigures, error) {
	out, err := s.InFrontend(ctx, j.Reservation, nil, "/bin/sh", "-c", linkScript, "link", j.From, j.To, guestProgram, strconv.Itoa(j.Streams), j.Address)
	if err != nil {
		return api.LinkFigures{}, err
	}
	return parseLink(out)
}

// answer is the far end of one exchange until ctx ends. It returns where it listens.
func (s Server) answer(ctx context.Context, streams int) (string, error) {
	return s.startListener(ctx, "answer", strconv.Itoa(streams))
}

func (s Server) measureLink(ctx context.Context, e exchange) (api.LinkFigures, error) {
	out, err := outputOf(exec.CommandContext(ctx, s.Program, "link", strconv.Itoa(e.Streams), e.Address))
	if err != nil {
		return api.LinkFigures{}, err
	}
	return parseLink(out)
}

func parseLink(text string) (api.LinkFigures, error) {
	names := []string{"round-trips", "network", "mtu"}
	got := parseFigures(text, names)
	if len(got) != len(names) {
		return api.LinkFigures{}, fmt.Errorf("it has printed %d of %d figures", len(got), len(names))
	}
	oneWay := time.Second / 2 / time.Duration(got["round-trips"])
	return api.LinkFigures{LatencyNanoseconds: oneWay.Nanoseconds(), MiBPerSecond: got["network"], MTU: got["mtu"]}, nil
}
