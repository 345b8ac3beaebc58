package hostcheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// threadBytesMax is how much memory each thread copies. It is beyond the caches of most processors.
const threadBytesMax = 128 << 20

var figureKinds = []api.FigureKind{api.FigureProcessor, api.FigureMemory, api.FigureDiskWrite, api.FigureDiskRead, api.FigureNetwork}

// measureAll measures the workers of a cluster one by one, because they share stores and the frontend.
func (r *run) measureAll(ctx context.Context, res model.Reservation, hosts []model.Host) {
	res, err := r.await(ctx, res)
	gateway, _ := r.State.View().Host(res.Nodes[0].Host)
	installed := false
	for place, h := range hosts {
		remedy := "see vcnctl events, and journalctl -u vcnd on " + h.Name
		switch i := slices.IndexFunc(res.Nodes, func(n model.Node) bool { return n.Group == groupName(place) && n.Host == h.ID }); {
		case ctx.Err() != nil:
		case i < 0:
			r.fail(h, "its worker had to move to another host", remedy)
		case res.Nodes[i].State != model.NodeReady:
			r.fail(h, errors.Join(errors.New("its worker is not ready: "+stateOf(res.Nodes[i])), err).Error(), remedy)
		case err != nil:
			r.fail(h, "no job can start: "+err.Error(), "see vcnctl events, and journalctl -u vcnd on "+gateway.Name)
		default:
			if err := r.measure(ctx, res, res.Nodes[i], h, gateway, installed); err != nil {
				r.fail(h, "the job on its worker has failed: "+err.Error(), remedy)
			} else {
				installed = true
			}
		}
	}
	if installed && ctx.Err() == nil {
		r.checkPublicPath(ctx, res, gateway)
	}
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

// likeness is equal for figures that can be compared.
type likeness struct {
	kind     api.FigureKind
	of       string // the host, or its worker
	platform string
	threads  int
	store    string // class and driver
	local    bool   // the other end is on the same host
}

// markSlow names the figures that are below half of the median of their like.
func markSlow(v *fsm.View, checks []api.HostCheck) {
	visit := func(do func(c *api.HostCheck, f api.CheckFigure, like likeness, speed int64)) {
		for i, c := range checks {
			h, _ := v.HostByName(c.Host)
			for _, f := range c.Figures {
				like := likeness{kind: f.Kind, of: "the host", platform: h.Platform, threads: c.Threads, local: f.Peer == c.Host}
				if f.Kind == api.FigureDiskWrite || f.Kind == api.FigureDiskRead {
					store, _ := v.HostByName(f.Peer)
					like.store = store.Class() + " " + store.VolumeDriver
				}
				if f.Host > 0 {
					do(&checks[i], f, like, f.Host)
				}
				like.of = "its worker"
				do(&checks[i], f, like, f.Node)
			}
		}
	}
	all := map[likeness][]int64{}
	visit(func(_ *api.HostCheck, _ api.CheckFigure, like likeness, speed int64) {
		all[like] = append(all[like], speed)
	})
	for _, list := range all {
		slices.Sort(list)
	}
	visit(func(c *api.HostCheck, f api.CheckFigure, like likeness, speed int64) {
		if median := all[like][len(all[like])/2]; 2*speed < median {
			add(&c.Slow, "%s: %s reaches %d, and comparable ones %d", f.Label(), like.of, speed, median)
		}
	})
}
