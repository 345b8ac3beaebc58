package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// threadBytesMax is how much memory each thread copies. It is beyond the caches of most processors.
const threadBytesMax = 128 << 20

var figureKinds = []api.FigureKind{api.FigureProcessor, api.FigureMemory, api.FigureDiskWrite, api.FigureDiskRead, api.FigureNetwork}

// measureAll measures the workers of a cluster one by one, because they share stores and the frontend.
// The worker of a partner is only the other end of a link.
func (r *run) measureAll(ctx context.Context, res model.Reservation, hosts []model.Host, partner *model.Host) {
	res, err := r.await(ctx, res)
	gateway, _ := r.State.View().Host(res.Nodes[0].Host)
	var sound []worker
	for place, h := range hosts {
		remedy := "see vcnctl events, and journalctl -u vcnd on " + h.Name
		switch n, found := workerOn(res, place, h); {
		case ctx.Err() != nil:
		case !found:
			r.fail(h, "its worker had to move to another host", remedy)
		case n.State != model.NodeReady:
			r.fail(h, errors.Join(errors.New("its worker is not ready: "+stateOf(n)), err).Error(), remedy)
		case err != nil:
			r.fail(h, "no job can start: "+err.Error(), "see vcnctl events, and journalctl -u vcnd on "+gateway.Name)
		default:
			if err := r.measure(ctx, res, n, h, gateway, len(sound) > 0); err != nil {
				r.fail(h, "the job on its worker has failed: "+err.Error(), remedy)
			} else {
				sound = append(sound, worker{n, h})
			}
		}
	}
	r.measureLinks(ctx, res, sound, partner)
	if len(sound) > 0 && ctx.Err() == nil {
		r.checkPublicPath(ctx, res, gateway)
	}
}

// workerOn returns the worker of a group, unless it has left the host for which it was booked.
func workerOn(res model.Reservation, place int, h model.Host) (_ model.Node, found bool) {
	for _, n := range res.Nodes {
		if n.Group == groupName(place) && n.Host == h.ID {
			return n, true
		}
	}
	return model.Node{}, false
}

func stateOf(n model.Node) string { return strings.TrimSuffix(n.State+", "+n.Message, ", ") }

// measure runs a job on a worker, and then the same program on the hosts below it.
func (r *run) measure(ctx context.Context, res model.Reservation, n model.Node, h, gateway model.Host, installed bool) error {
	r.say("measuring %s and its worker", h.Name)
	m := measurement{Threads: n.CPUs, MemoryBytes: min(n.MemoryBytes/4, int64(n.CPUs)*threadBytesMax)}
	j := job{res.ID, n.Name, installed, m}
	j.Sink = net.JoinHostPort(res.Nodes[0].PrivateIP, sinkPort)
	inside, err := callJob.ask(ctx, r.Checker, gateway.ID, j)
	if err != nil {
		return err
	} else if len(inside) != len(figureKinds) {
		return fmt.Errorf("it has printed %d of %d figures", len(inside), len(figureKinds))
	}
	r.pass(h, "%s", strings.TrimSuffix("a job has run on a worker with "+api.WorkerGroup{Devices: n.Devices, Dedicated: n.Dedicated}.Hardware(), " with "))
	if h.Accel == "tcg" {
		r.note(h, "its nodes are emulated, and so they are slow; KVM needs virtualisation switched on in the firmware")
	}
	if limits := n.Limits.String(); limits != "" {
		r.note(h, "the site's policy limits the worker to %s", limits)
	}
	outside := speeds{}
	on := func(host model.Host, what string, m measurement) {
		got, err := callMeasure.ask(ctx, r.Checker, host.ID, m)
		if maps.Copy(outside, got); err != nil {
			r.note(h, "%s has no figure of %s: %v", host.Name, what, err)
		}
	}
	on(h, "processor and memory", m)
	store, _ := r.State.View().Host(n.Location().Server())
	if store.Shared {
		r.note(h, "the store %s is measured only from the node", store.Name)
	} else {
		on(store, "the disk", measurement{Store: store.ID})
	}
	sink, release, err := callSink.hold(ctx, r.Checker, gateway.ID, none{})
	defer release()
	if err != nil {
		r.note(h, "%s takes no traffic: %v", gateway.Name, err)
	} else {
		on(h, "the network, which needs TCP "+sinkPort+" of "+gateway.Name, measurement{Threads: n.CPUs, Sink: sink})
	}
	c, peers := r.results[h.ID], map[api.FigureKind]string{api.FigureDiskWrite: store.Name, api.FigureDiskRead: store.Name, api.FigureNetwork: gateway.Name}
	c.Threads = n.CPUs
	for _, kind := range figureKinds {
		c.Figures = append(c.Figures, api.CheckFigure{Kind: kind, Node: inside[kind], Host: outside[kind], Peer: peers[kind]})
	}
	return nil
}
