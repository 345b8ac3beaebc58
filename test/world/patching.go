package world

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/agent"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

const (
	// patchWithin is the policy of worlds whose mirror gets updates, and patchNotice what the manual promises owners then.
	patchWithin = 2 * time.Hour
	patchNotice = patchWithin / 4
	// answerFresh is how old a node's answer may be when vcn decides to take its disk.
	answerFresh = 11 * time.Minute
	// inventoryRoll is the roll of the worlds' catalog whose nodes say what was added to them.
	inventoryRoll = "inventory"
	worldKernel   = "linux-image-amd64"
)

// patching has a mirror that gets updates, and owners who install packages and move restarts. It knows what vcn has
// announced only from the texts of mails, as owners do.
type patching struct {
	w         *World
	used      bool
	published []time.Time            // when the mirror got each version, from 0 on
	disks     map[string]*ownersDisk // by volume
	named     map[string]time.Time   // by package: from when on its owner knows that it may be dropped
	restarts  map[string]toldRestart // by reservation
	renewing  map[string]bool        // disks that vcn is taking for updates
	stirs     map[string]int         // by reservation: counts what its owner has done that may cost time
}

// ownersDisk is what an owner has done to a node's disk, and when its host last asked.
type ownersDisk struct {
	packages []string
	seen     int // so many were in its last answer
	answered time.Time
}

// toldRestart is the last word about a restart. at is zero if that is called off.
type toldRestart struct{ at, since time.Time }

// patches picks one world of nine, and half of those with queues.
func patches(seed uint64) bool { return seed%9 == 7 || seed%28 == 3 }

// begin sets the policy.
func (p *patching) begin() {
	w := p.w
	if !patches(w.seed) {
		return
	}
	*p = patching{w: w, used: true, disks: map[string]*ownersDisk{}, named: map[string]time.Time{}, restarts: map[string]toldRestart{},
		renewing: map[string]bool{}, stirs: map[string]int{}}
	for _, h := range w.hosts {
		h.machine.Handle(guestapi.Inventory.Path(), p.answer)
	}
	for at := time.Duration(0); at < busyFor+time.Hour; at += agent.InventoryEvery {
		w.sched.after(at, "hosts ask their nodes", p.survey)
	}
	p.publish()
	w.sched.after(10*time.Second, "the policy begins", func() { p.setPolicy(patchWithin) }) // after other operators have set theirs
	for range 1 + w.rng.IntN(2) {
		w.sched.after(30*time.Minute+time.Duration(w.rng.Int64N(int64(2*time.Hour))), "the mirror gets updates", p.publish)
	}
	for range w.rng.IntN(8) {
		w.sched.after(time.Duration(w.rng.Int64N(int64(busyFor))), "an owner acts", p.act)
	}
	if w.rng.IntN(5) == 0 {
		w.sched.after(time.Duration(w.rng.Int64N(int64(busyFor))), "the policy ends", func() { p.setPolicy(0) })
	}
}

func (p *patching) setPolicy(within time.Duration) {
	p.w.operator("set patchWithin", func(ctx context.Context, c *control.Control) error {
		policy := c.Policy()
		policy.PatchWithin = api.FormatDuration(within)
		return c.SetPolicy(ctx, operator(), policy)
	})
}

func (p *patching) survey() {
	for _, h := range p.w.hosts {
		if h.proc != nil {
			h.proc.surveys.soon(p.w.some(time.Minute))
		}
	}
}

func (p *patching) publish() {
	version := strconv.Itoa(len(p.published))
	p.published = append(p.published, time.Now())
	for _, h := range p.w.keepers() {
		h.machine.SetMirror(map[string]string{worldKernel: version, "openssh-server": version})
	}
}

// standLong lets clusters outlast the deadline. Most can say what was added to them.
func (p *patching) standLong(spec *api.Spec) {
	if !p.used || spec.Image != "" {
		return
	}
	if spec.Slot.For = "9h"; p.w.rng.IntN(6) > 0 {
		spec.Rolls = append(spec.Rolls, inventoryRoll)
	}
}

// act has each owner install a package on a node, or move the restart.
func (p *patching) act() {
	w := p.w
	for r := range w.log.view.EachReservation() {
		n, shown := pick(w, r.Nodes), w.log.view.Patching(r)
		switch announced := shown != nil && shown.Restart != nil; {
		case announced && w.rng.IntN(3) > 0:
			at := pick(w, []string{api.PatchNow, shown.Restart.Latest.Format(time.RFC3339), shown.Restart.Latest.Add(time.Hour).Format(time.RFC3339)})
			w.operator("move the restart of "+r.Name, func(ctx context.Context, c *control.Control) error {
				_, err := c.MovePatch(ctx, somebody(), r.ID, api.PatchMoveRequest{At: at})
				return err
			})
		case r.Running() && n.State == model.NodeReady:
			p.stirs[r.ID]++
			d := p.disk(n.Volume)
			d.packages = append(d.packages, fmt.Sprintf("tool-%s-%d.", r.Name, p.stirs[r.ID]))
			w.note(fmt.Sprint("an owner installs ", d.packages, " on ", n.Name))
			if p.stirs[r.ID]%2 == 1 {
				w.operator("ask the nodes of "+r.Name, func(ctx context.Context, c *control.Control) error {
					return c.AskNodes(ctx, r.ID, api.AskNodesRequest{})
				})
			}
		}
	}
}

func (p *patching) disk(id string) *ownersDisk {
	if p.disks[id] == nil {
		p.disks[id] = &ownersDisk{}
	}
	return p.disks[id]
}

// answer is the program in a node that lists what was added to it.
func (p *patching) answer(_ context.Context, cluster, node string, _ hostops.GuestCommand) hostops.GuestResult {
	var said guestapi.InventoryReport
	r, _ := p.w.log.view.Reservation(cluster)
	if i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == node }); i >= 0 {
		d := p.disk(r.Nodes[i].Volume)
		d.seen, d.answered = len(d.packages), time.Now()
		for _, name := range d.packages {
			said.Additions = append(said.Additions, guestapi.Addition{Kind: string(api.AdditionPackage), Name: name, Version: "1"})
		}
	}
	text, err := json.Marshal(said)
	if err != nil {
		panic(err) // the world's own
	}
	return hostops.GuestResult{Stdout: text}
}

var (
	instantText = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:]+Z`)
	toolText    = regexp.MustCompile(`tool-\S+\.`)
)

// read notes what an event tells an owner.
func (p *patching) read(e model.Event, text string) {
	at, _ := time.Parse(time.RFC3339, instantText.FindString(text))
	switch told := p.restarts[e.Reservation]; e.Kind {
	case "reservation.patch.announced":
		if told.at.IsZero() || at.Before(told.at) {
			told.since = e.Time.Add(patchNotice)
		}
		p.restarts[e.Reservation] = toldRestart{at, told.since}
	case "reservation.patch.moved": // who moves a restart has read what it drops
		p.restarts[e.Reservation] = toldRestart{at: at}
		r, _ := p.w.log.view.Reservation(e.Reservation)
		for _, name := range p.disk(r.Nodes[0].Volume).packages {
			if from, ok := p.named[name]; ok && at.Before(from) {
				p.named[name] = at
			}
		}
	case "reservation.patch.called_off", "reservation.ending":
		delete(p.restarts, e.Reservation)
	case "reservation.patch.drops":
	default:
		return
	}
	names := toolText.FindAllString(text, -1)
	if strings.Contains(text, "cannot tell all that was added") {
		names = append(names, e.Reservation)
	}
	for _, name := range names {
		if _, ok := p.named[name]; !ok {
			p.named[name] = e.Time.Add(patchNotice)
		}
	}
}

// check returns an error if the entry e has begun a renewal that the owner could not expect, or if one has cut a job.
func (p *patching) check(before, v *fsm.View, e *entry) error {
	if !p.used {
		return nil
	}
	for _, event := range v.Events(before.Index(), math.MaxInt, "") {
		r, _ := v.Reservation(event.Reservation)
		p.read(event, fsm.MessageWithDrops(&r, event).String())
	}
	for old := range before.EachReservation() {
		r, _ := v.Reservation(old.ID)
		for _, was := range old.Nodes {
			i := slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == was.Name })
			if i < 0 || !r.Running() {
				continue
			}
			if err := p.checkNode(&r, &was, &r.Nodes[i], e.by == "patching"); err != nil {
				return fmt.Errorf("for updates, %s of %s %w", was.Name, r.Name, err)
			}
		}
	}
	return nil
}

func losesDisk(n *model.Node) bool { return n.Renewal != nil || n.Queued != nil || n.Leaving }

func (p *patching) checkNode(r *model.Reservation, was, n *model.Node, byTask bool) error {
	begins := byTask && !losesDisk(was) && (losesDisk(n) || n.Volume != was.Volume)
	if begins {
		p.renewing[was.Volume] = true
		p.w.forgetGuests(r.ID)
	}
	stops := n.Power.OffCause() == model.OffDrained && !was.Power.Off
	ownersDeadline := !n.LeaveBy.IsZero()
	if stops && p.renewing[was.Volume] && !ownersDeadline && p.w.queues.runsOn(r.ID, n.Name) {
		return errors.New("stops under its job")
	}
	if !begins || was.Renewed {
		return nil
	}
	now := p.w.log.view.Clock()
	if !slices.Contains(r.Spec.Rolls, inventoryRoll) {
		return errors.New("is renewed, and its rolls cannot say what that drops")
	}
	told := p.restarts[r.ID]
	if early := now.Before(told.at) || now.Before(told.since.Add(-time.Minute)); n.Role == api.RoleFrontend && (told.at.IsZero() || early) {
		return fmt.Errorf("restarts at %s, and its owner was told %+v", now, told)
	}
	return p.checkNamed(r, p.disk(was.Volume), now)
}

// checkNamed returns an error if a disk has something that its owner does not expect to lose. Only what came after a fresh
// answer cannot be known.
func (p *patching) checkNamed(r *model.Reservation, d *ownersDisk, now time.Time) error {
	expected := func(name string) bool {
		from, ok := p.named[name]
		return ok && !now.Before(from.Add(-time.Minute))
	}
	if expected(r.ID) {
		return nil
	}
	if age := time.Since(d.answered); age > answerFresh+p.w.clockSlack() {
		return fmt.Errorf("loses its disk, and was last asked %s ago", age)
	}
	if i := slices.IndexFunc(d.packages[:d.seen], func(name string) bool { return !expected(name) }); i >= 0 {
		return fmt.Errorf("loses %s, which may go from %s on", d.packages[i], p.named[d.packages[i]])
	}
	return nil
}

// clockSlack returns how far the state's clock is ahead of the true time. It stands still for so long.
func (w *World) clockSlack() time.Duration { return max(time.Until(w.log.view.Clock()), 0) }

// debts lists the nodes that lack a version of the mirror, and that nothing keeps from it.
func (p *patching) debts(v *fsm.View, now time.Time) (out []debt) {
	w := p.w
	if m, _ := v.Meta(); !p.used || m.Policy.PatchWithin == 0 || !w.calmSince(time.Now()) {
		return nil
	}
	for r := range v.EachReservation() {
		if !p.mayBePatched(r, now) {
			continue
		}
		for _, n := range r.Nodes {
			disk, _ := v.Volume(n.Volume)
			image, known := w.imageOn(disk.ImageDigest, []string{n.Host})
			has, _ := strconv.Atoi(image.Packages[worldKernel])
			stays := n.Role == api.RoleFrontend && (r.HasOpenRun() || !r.HomesApart())
			if known && !stays && has+1 < len(p.published) {
				out = append(out, debt{fmt.Sprintf("%s of %s lacks version %d of the mirror (%d)", n.Name, r.Name, has+1, p.stirs[r.ID]), patchWithin})
			}
		}
	}
	return out
}

// mayBePatched reports whether a cluster lasts long enough, and no job, stop or loss is in the way.
func (p *patching) mayBePatched(r *model.Reservation, now time.Time) bool {
	w := p.w
	inTheWay := func(n model.Node) bool {
		return n.Power.OffCause() == model.OffByOwner || w.queues.runsOn(r.ID, n.Name) || w.homeless(r, &n)
	}
	lasts := r.State == api.StateActive && r.End.After(now.Add(patchWithin))
	able := slices.Contains(r.Spec.Rolls, inventoryRoll) && !w.hurt(w.log.view, r)
	return lasts && able && !slices.ContainsFunc(r.Nodes, inTheWay)
}
