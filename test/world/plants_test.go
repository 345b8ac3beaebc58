//go:build oracle

package world

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/fsmtest"
	"vcn/fsm/model"
	"vcn/internal/vcpu"
)

// plantedWithin is how many worlds it may take to notice a mistake.
const plantedWithin = 2000

// TestPlantedMistakesAreFound shows what the worlds' checks are worth.
func TestPlantedMistakesAreFound(t *testing.T) {
	findPlants(t, plants, func(uint64) bool { return true })
	findPlants(t, dataPlants, risky)
	findPlants(t, map[string]tamper{"a lost host is not barred from the shared store": skip("bar")}, func(seed uint64) bool { return seed%8 == 1 })
}

func findPlants(t *testing.T, plants map[string]tamper, suits func(seed uint64) bool) {
	c := oneRoll(t)
	for _, name := range slices.Sorted(maps.Keys(plants)) {
		t.Run(name, func(t *testing.T) {
			var out outcome
			seed := cmp.Or(plantedFrom[name], 1) - 1
			for out.failure == "" && seed < plantedWithin {
				if seed++; !suits(seed) {
					continue
				}
				faults := planFaults(seed, plantedAmong[name]...)
				out = play(t, c, seed, faults, plants[name], nil)
				otherFaults := plantedAmong[name] != nil // TestWorld plays the usual ones
				if out.failure != "" && otherFaults && play(t, c, seed, faults, tamper{}, nil).failure != "" {
					t.Logf("world %d does not count, because it fails without the mistake, too: %.200s", seed, out.failure)
					out = outcome{}
				}
			}
			if out.failure == "" {
				t.Fatalf("nobody notices in %d worlds", plantedWithin)
			}
			t.Logf("noticed in world %d: %.200s", seed, out.failure)
		})
	}
}

// plantedFrom has the seed at which the search for a mistake begins, if few worlds show it. That only saves time. When seeds
// have drifted, the search takes minutes again, and -v prints the new numbers.
var plantedFrom = map[string]uint64{
	"nodes get no updates":                            268,
	"nodes are not compared with new editions":        97,
	"a host that does not answer counts as clean":     603,
	"a host does not tell of jobs without a limit":    465,
	"backups are counted by the name of their volume": 993,
	"weights count for nothing":                       339,
	"the doctor overlooks nodes in a maintenance":     71,
	"workers do not follow the queue":                 367,
}

// plantedAmong has the faults that a mistake needs to show itself soon. Others show themselves with any.
var plantedAmong = map[string][]string{
	"a lost host is not barred from the shared store": {"cut", "mute"},
	"a copy is taken for its host":                    {"copy"},
	"the doctor sees only the state":                  {"full", "link"},
	"a host that does not answer counts as clean":     {"cut", "mute"},
	"promises stay on a host that is out of use":      {"gone"},
	"a leader believes its clock":                     {"clock"},
	"a store does not notice that it has lost writes": {"power"},
	"a volume that was made is made anew":             {"wipe", "old"},
	"whoever had a disk keeps its access":             {"cut", "mute"},
}

// skip has a driver's call do nothing and succeed.
func skip(names ...string) tamper {
	return tamper{driver: func(_ *host, call string, op func() error) func() error {
		if slices.Contains(names, call) {
			return func() error { return nil }
		}
		return op
	}}
}

// assigns changes what hosts are told to do.
func assigns(f func(h *host, a *model.Assignment)) tamper { return tamper{assignment: f} }

// reports changes what hosts say of each object. It leaves out those for which f is false.
func reports(f func(h *host, o *model.Object) bool) tamper {
	return tamper{report: func(h *host, r *model.HostReport) {
		r.Objects = slices.DeleteFunc(slices.Clone(r.Objects), func(o model.Object) bool { return !f(h, &o) })
		for i := range r.Objects {
			f(h, &r.Objects[i])
		}
	}}
}

// overdoes has a task of the leader do something more after each of its rounds.
func overdoes(task string, f func(context.Context, *control.Control, *fsm.View)) tamper {
	return tamper{overdo: map[string]func(context.Context, *control.Control, *fsm.View){task: f}}
}

// plants are mistakes, each as somebody might make it.
var plants = map[string]tamper{
	"hosts leave additions out of inventories": reports(func(_ *host, o *model.Object) bool {
		if o.Inventory.Digest != "" {
			o.Inventory.Body = "{}"
		}
		return true
	}),
	"nothing keeps members from the things of others": {unguarded: true},
	"a host does not tell of jobs without a limit": {report: func(_ *host, r *model.HostReport) {
		for i := range r.Objects {
			r.Objects[i].Queue, _, _ = strings.Cut(r.Objects[i].Queue, "open ")
		}
	}},
	"each node seems to have the oldest CPU model": {report: func(_ *host, r *model.HostReport) {
		for i := range r.Objects {
			r.Objects[i].CPU = vcpu.Guest{Model: vcpu.Offer{Flags: "avx rtm"}.Model()}
		}
	}},
	"a guest is not held for the switch of its disk":   skip("hold"),
	"a guest goes on with the disk that has moved":     skip("pivot"),
	"disks stay on a host that is drained":             {asleep: "disks"},
	"no backup is made by schedule":                    {asleep: "schedules"},
	"a copy is taken for its host":                     {trusting: true},
	"a store does not notice that it has lost writes":  {unmarked: true},
	"the doctor sees only the state":                   {bookish: true},
	"the doctor overlooks nodes in a maintenance":      {overlooks: api.FindingMaintenance},
	"a command is acknowledged before it is committed": {hasty: true},
	"the log is raised before all hosts read it":       {forward: true},
	"no host is drained for its maintenance":           {asleep: "maintenance"},
	"no host is rebooted":                              {asleep: "reboots"},
	"nodes never leave a host that is drained":         {asleep: "drain"},
	"promises stay on a host that is out of use":       {asleep: "reseat"},
	"the waitlist is not served":                       {asleep: "waitlist"},
	"workers do not follow the queue":                  {asleep: "autoscale"},
	"weights count for nothing":                        {weightless: true},
	"idle clusters are not parked":                     {asleep: "idle"},
	"clusters go on after their runs":                  {asleep: "runs"},
	"idle openings go on":                              {asleep: "openings"},
	"nodes are not compared with new editions":         {asleep: "updates"},
	"nodes get no updates":                             {asleep: "patching"},
	"images do not age":                                {asleep: "ageing"},
	"accounts do not follow members":                   {asleep: "accounts"},
	"no link is mailed":                                {asleep: "linkmail"},
	"owners hear of a deletion only afterwards":        {unwarned: true},
	"no owner is told":                                 {asleep: "tell"},
	"budgets are checked only by the planner":          {lavish: true},
	"a message counts as told once it is queued":       {posted: true},
	"a retired image is not removed":                   skip("remove image"),
	"a frontend is said to have packed, and is never asked": {
		assignment: func(_ *host, a *model.Assignment) {
			for id, c := range a.Clusters {
				c.Drain = slices.DeleteFunc(slices.Clone(c.Drain), func(d model.DrainWork) bool { return d.Node == api.FrontendName })
				a.Clusters[id] = c
			}
		},
		report: func(_ *host, r *model.HostReport) {
			for _, o := range r.Objects {
				if o.Kind == model.KindNode && o.Node == api.FrontendName {
					o.Kind, o.State = model.KindDrain, model.ObjReady
					r.Objects = append(slices.Clip(r.Objects), o)
				}
			}
		},
	},
	"a host is drained as soon as its maintenance is announced": overdoes("maintenance", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for _, h := range v.Hosts() {
			if len(h.Maintenance) > 0 && !h.IsCordoned() {
				_ = c.Drain(ctx, operator(), h.ID, api.DrainRequest{Reason: "soon"})
			}
		}
	}),
	"an order to reboot outlasts its boot": assigns(func(h *host, a *model.Assignment) {
		a.Reboot = model.RebootOrder{ID: cmp.Or(a.Reboot.ID, h.boot.order), BootID: h.bootID()}
	}),
	"all hosts of a plan reboot at once": assigns(func(h *host, a *model.Assignment) {
		if known, _ := h.w.log.view.Host(h.id); known.RebootState() == api.RebootWaiting && h.boot.followed != known.Reboot.ID {
			a.Reboot = model.RebootOrder{ID: known.Reboot.ID, BootID: h.bootID()}
		}
	}),
	"every cordon ends with a maintenance": overdoes("maintenance", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for _, h := range v.Hosts() {
			if h.IsCordoned() && len(h.Maintenance) > 0 && h.Maintenance[0].End.Before(time.Now()) {
				_ = c.Uncordon(ctx, operator(), h.ID, api.UncordonRequest{})
			}
		}
	}),
	"a maintenance books only a part of its host": overdoes("maintenance", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for _, h := range v.Hosts() {
			if len(h.Maintenance) > 0 && h.CPUs == h.Maintenance[0].CPUs {
				h.CPUs, h.MemoryBytes = 8*h.CPUs, 8*h.MemoryBytes
				_ = c.RegisterHost(ctx, h)
			}
		}
	}),
	"a task repeats a command that changes nothing": overdoes("builds", func(ctx context.Context, c *control.Control, _ *fsm.View) {
		_ = c.EndDrain(ctx, operator(), "host-0")
	}),
	"a member's account is removed": overdoes("accounts", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for r := range v.EachReservation() {
			if r.HasAccount("ben") {
				_, _ = c.Change(ctx, somebody(), r.ID, api.Change{AllMembers: new(false), RemoveUsers: []string{"ben"}}, "")
			}
		}
	}),
	"images are built anew at any age": overdoes("ageing", func(ctx context.Context, c *control.Control, v *fsm.View) {
		if m, _ := v.Meta(); m.Policy.FreshImages > 0 {
			_, _ = c.WantImages(ctx, api.ImageRequest{Rolls: []string{"base"}, Fresh: true})
		}
	}),
	"the ledger is missing in snapshots": assigns(func(h *host, _ *model.Assignment) {
		_ = fsmtest.EditTable(h.w.log.state, "ledger", func([]string) []string { return nil })
	}),
	"the ledger loses its refunds": assigns(func(h *host, _ *model.Assignment) {
		_ = fsmtest.EditTable(h.w.log.state, "ledger", func(rows []string) []string {
			for i := range rows {
				rows[i] = regexp.MustCompile(`,"Refunded":\[.*?]`).ReplaceAllString(rows[i], "")
			}
			return rows
		})
	}),
	"a quota does not count a frontend's core": {quota: func(q *api.Quota) { *q.Cores++ }},
	"a quota forgets its periods":              {quota: func(q *api.Quota) { q.Periods = nil }},
	"a quota does not limit storage":           {quota: func(q *api.Quota) { q.Storage = nil }},
	"a slot may be of any length":              {quota: func(q *api.Quota) { q.Longest = "" }},
	"a network is not removed":                 skip("remove network"),
	"a disk is not detached":                   skip("detach"),
	"an export is not withdrawn":               skip("withdraw"),
	"a node is not removed":                    skip("remove domain"),
	"a volume is not removed":                  skip("remove volume"),
	"a node that was stopped goes on":          skip("stop domain"),
	"a volume that was made is made anew": assigns(func(_ *host, a *model.Assignment) {
		for i := range a.Volumes {
			a.Volumes[i].Made = false
		}
	}),
	"a disk is never served":                      skip("publish"),
	"a host that does not answer counts as clean": {buries: true},
	"a leader believes its clock":                 {gullible: true},
	"the disk of a worker that leaves is removed at once": assigns(func(h *host, a *model.Assignment) {
		a.Volumes = slices.DeleteFunc(slices.Clone(a.Volumes), func(v model.VolumeWork) bool {
			r, ok := h.w.log.view.Reservation(v.Reservation)
			return ok && slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Volume == v.ID && n.Leaving })
		})
	}),
	"whoever had a disk keeps its access": assigns(func(h *host, a *model.Assignment) {
		for i := range a.Volumes {
			v := &a.Volumes[i]
			if v.Access = slices.Clone(v.Access); h.granted == nil {
				h.granted = map[string][]model.AccessWork{}
			}
			for _, old := range h.granted[v.ID] {
				if !slices.ContainsFunc(v.Access, func(x model.AccessWork) bool { return x.Host == old.Host }) {
					v.Access = append(slices.Clone(v.Access), old)
				}
			}
			h.granted[v.ID] = v.Access
		}
	}),
	"the old host goes on with a node that it has sent": assigns(func(h *host, a *model.Assignment) {
		for _, n := range a.Nodes {
			if n.Migration != nil && !n.Migration.Switched && n.Migration.To == h.id {
				h.w.sched.after(2*time.Second, "resume", func() {
					_ = h.w.host(n.Migration.From).machine.Domains().Resume(context.Background(), n.Reservation, n.Node)
				})
			}
		}
	}),
	"a node that has migrated is not resumed": skip("resume domain"),
	"a generation is not raised": assigns(func(_ *host, a *model.Assignment) {
		for i := range a.Nodes {
			a.Nodes[i].Generation = 1
		}
	}),
	"two clusters get one public address": assigns(func(_ *host, a *model.Assignment) {
		for id, c := range a.Clusters {
			c.Nodes = slices.Clone(c.Nodes)
			c.Nodes[0].PublicIP = "192.0.2.10"
			a.Clusters[id] = c
		}
	}),
	"a gateway gets no rules": assigns(func(_ *host, a *model.Assignment) {
		for id, c := range a.Clusters {
			c.Closed = nil
			a.Clusters[id] = c
		}
	}),
	"a removed account stays on the nodes": assigns(func(_ *host, a *model.Assignment) {
		for id, c := range a.Clusters {
			c.Users = slices.Clone(c.Users)
			for i := range c.Users {
				c.Users[i].Gone = false
			}
			a.Clusters[id] = c
		}
	}),
	"an old assignment is taken for a new one": assigns(func(h *host, a *model.Assignment) {
		old := h.w.log.views[0].AssignmentFor(h.id)
		old.Version = a.Version
		*a = old
	}),
	"an assignment forgets parked volumes": assigns(func(h *host, a *model.Assignment) {
		a.Volumes = slices.DeleteFunc(slices.Clone(a.Volumes), func(v model.VolumeWork) bool {
			r, ok := h.w.log.view.Reservation(v.Reservation)
			return ok && r.Kept
		})
	}),
	"an assignment forgets data volumes that nobody uses": assigns(func(_ *host, a *model.Assignment) {
		a.Volumes = slices.DeleteFunc(slices.Clone(a.Volumes), func(v model.VolumeWork) bool { return v.Blank && v.Reservation == "" })
	}),
	"a node is off and nobody wanted it": assigns(func(_ *host, a *model.Assignment) {
		for i := range a.Nodes {
			a.Nodes[i].Off = a.Nodes[i].Restarts > 0
		}
	}),
	"a worker with a job is taken for idle": reports(func(_ *host, o *model.Object) bool {
		if o.Queue = strings.ReplaceAll(o.Queue, "busy", "idle"); o.Kind == model.KindDrain {
			o.State = model.ObjReady
		}
		return true
	}),
	"a run that has started is taken for finished": reports(func(_ *host, o *model.Object) bool {
		if o.Run.Started {
			o.Run.State = api.RunSucceeded
		}
		return true
	}),
	"every node is taken for quiet": reports(func(_ *host, o *model.Object) bool {
		o.Quiet = true
		return true
	}),
	"a host takes an extra worker for one of the whole slot": assigns(func(h *host, a *model.Assignment) {
		if h.proc == nil {
			return
		}
		for _, n := range h.proc.nodes {
			r, _ := h.w.log.view.Reservation(n.Reservation)
			if slices.ContainsFunc(r.Nodes, func(o model.Node) bool { return o.Name == n.Node && o.Extra() && o.Leaving }) {
				a.Nodes = append(slices.DeleteFunc(slices.Clone(a.Nodes), func(o model.NodeWork) bool { return o.Reservation == n.Reservation && o.Node == n.Node }), n)
			}
		}
	}),
	"what is being removed is not reported": reports(func(_ *host, o *model.Object) bool { return o.State != model.ObjStopping }),
	"networks are not reported":             reports(func(_ *host, o *model.Object) bool { return o.Kind != model.KindNetwork }),
	"a report says that a volume is served to the new generation": reports(func(h *host, o *model.Object) bool {
		if v, ok := h.w.log.view.Volume(o.ID); ok {
			o.Generation, o.State = v.Generation, model.ObjReady
		}
		return true
	}),
}

// dataPlants are mistakes that show only in the worlds that put data at risk.
var dataPlants = map[string]tamper{
	"hosts get no records of clusters": assigns(func(_ *host, a *model.Assignment) { a.Records.Clusters = nil }),
	"stores get no records of volumes": assigns(func(_ *host, a *model.Assignment) { a.Records.DataVolumes = nil }),
	"backups are counted by the name of their volume": {backups: func(all []api.Backup) {
		for i := range all {
			for _, later := range all[i:] {
				if later.Volume == all[i].Volume {
					all[i].VolumeID = later.VolumeID
				}
			}
		}
	}},
	"an end destroys the copy that is under way": overdoes("purges", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for _, d := range v.DeletedVolumes("") {
			_ = c.CancelTransfer(ctx, somebody(), d.ID)
		}
	}),
	"deleted volumes go before their time": overdoes("purges", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for _, d := range v.DeletedVolumes("") {
			_ = c.PurgeVolume(ctx, somebody(), d.ID)
		}
	}),
	"the old disks of nodes go before their time": overdoes("purges", func(ctx context.Context, c *control.Control, v *fsm.View) {
		for _, d := range v.DeletedVolumes("") {
			if d.SystemOf != "" {
				_ = c.PurgeVolume(ctx, somebody(), d.ID)
			}
		}
	}),
	"a read-only volume is opened for writing": assigns(func(_ *host, a *model.Assignment) {
		for _, n := range a.Nodes {
			for i := range n.Data {
				n.Data[i].ReadOnly = false
			}
		}
	}),
}
