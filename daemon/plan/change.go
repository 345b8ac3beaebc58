package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Change asks for a change of a reservation. It is made as a whole or not at all.
type Change struct {
	ID     string
	Change api.Change
	By     string // name of the caller
	Person string // id of the caller, if that is a person
	LossOf string // the reservation's name if the caller confirms that data is lost
	// NewAccounts refuses to change accounts that exist: the caller may only add one.
	NewAccounts bool
	// Prolongs says that the leader's task moves the end of a frontend on demand.
	Prolongs bool
	Sees     func(project string) bool
	Asked    model.Requested
	plan     *changePlan // from the last propose
}

// changePlan works out one change, step by step.
type changePlan struct {
	*round
	v    *fsm.View
	r    model.Reservation
	ch   api.Change
	sees func(project string) bool
	// confirmed says that the caller accepts the losses of data that the plan lists. It never adds a loss.
	confirmed bool

	cmd      fsm.ReservationChange
	times    slotTimes
	joining  []model.Node // new workers of a running cluster
	fields   []api.FieldChange
	proposal *Proposal
	moves    relocations // promises of others that move for it
	search   *moveSearch // looks for such promises; nil until the change does not fit
	asap     bool        // soon moves the start to when the cluster can be ready
}

func (w *changePlan) losesData() bool { return len(w.losses()) > 0 }

func (w *changePlan) losses() []string {
	var out []string
	for _, f := range w.fields {
		if f.How != api.HowLosesData {
			continue
		}
		change := f.To
		if f.From != "" {
			change = f.From + " → " + f.To
		}
		out = append(out, strings.TrimSuffix(fmt.Sprintf("%s: %s: %s", f.Field, change, f.Note), ": "))
	}
	return out
}

// propose plans the change. If it does not fit, promises of others may move for it.
func (a *Change) propose(r *round) (*Proposal, error) {
	w, err := a.workOut(r, nil)
	if err != nil && w != nil && w.search != nil {
		w, err = a.workOutMoving(w, err)
	}
	if err != nil {
		return nil, err
	}
	a.plan = w
	switch {
	case len(w.fields) == 0:
		return nil, ErrNothingToDo
	case w.losesData() && !w.confirmed && !r.dry:
		r.drop(w.proposal)
		return nil, w.refuseLosses()
	}
	w.cmd.By, w.cmd.Requested, w.cmd.Changes = a.By, a.Asked, w.summary()
	return w.proposal.with(w.cmd.Against(&w.r)), nil
}

// workOutMoving plans the change w, which did not fit, after promises of others have moved. If that
// does not help, it returns the refusal why with the changes that are possible.
func (a *Change) workOutMoving(w *changePlan, why error) (*changePlan, error) {
	changed := w.r
	changed.Spec = w.cmd.Spec
	changed.Nodes = slices.DeleteFunc(slices.Clone(w.cmd.Nodes), func(n model.Node) bool { return w.leaves(n.Name) })
	if wantsRoom(why) && w.v.ParkQuota(&changed, &w.r) == nil { // else the state would refuse the change after the moves
		if m, ok := w.search.find(); ok {
			again, err := a.workOut(w.round, m)
			if err == nil || Stale(err) {
				return again, err
			}
		}
	}
	return nil, w.refused(why)
}

// workOut plans the change after the moves m. If it does not fit, workOut also returns the plan, with
// a search for moves.
func (a *Change) workOut(r *round, m relocations) (*changePlan, error) {
	v := r.state.View()
	was, ok := v.Reservation(a.ID)
	ch, errs := a.resolved(r, was.Spec)
	if len(errs) > 0 {
		return nil, invalid("", errs)
	}
	if !ok {
		return nil, NoReservation(a.ID)
	}
	w := &changePlan{round: r, v: v, r: was, ch: ch.Defaults(), sees: a.Sees, times: timesOf(&was), moves: m, proposal: r.keep(nil, nil)}
	w.confirmed = a.LossOf == was.Name
	if !was.Live() && !(was.Lingers() && w.onlyAccounts()) || was.State == api.StateEnding {
		return nil, w.conflict("it is "+string(was.State), wording.Do("only what has not ended can be changed"))
	}
	for _, u := range ch.Users {
		if a.NewAccounts && was.HasAccount(u.Name) {
			return nil, w.conflict("the account "+u.Name+" has a key already", wording.Run("its owner can change the key", "user key "+was.Name+" "+u.Name+" --key FILE"))
		}
	}
	w.cmd = fsm.ReservationChange{ID: was.ID, Modified: was.Modified, Name: was.Name, Start: was.Start, End: was.End, Provision: was.Provision,
		Lead: was.Lead, Grace: was.Grace, Asap: was.Asap, Zone: was.Zone, Spec: was.Spec, Nodes: slices.Clone(was.Nodes), Rolls: was.Rolls, Recipes: was.Recipes}
	if was.IsFileAccess() {
		return w, w.fileAccess(a.Prolongs)
	}
	if err := w.memberAccounts(a.Person); err != nil {
		return nil, err
	}
	w.ch.AddGroups = withSiteLimits(v, api.Spec{Workers: w.ch.AddGroups}).Workers
	rest := w.ch // without extra workers and those that are leaving already: they are not counted
	rest.Remove = slices.DeleteFunc(slices.Clone(rest.Remove), func(name string) bool {
		return slices.ContainsFunc(was.Nodes, func(n model.Node) bool { return n.Name == name && (n.Leaving || n.Extra()) })
	})
	from := was.Spec
	if w.ch.Zone != nil && *w.ch.Zone != was.Zone { // its times may be local ones of the old zone
		w.cmd.Zone = *w.ch.Zone
		from.Slot = w.slotText(was.Start, was.End)
		w.note("zone", was.Zone, w.cmd.Zone, api.HowInPlace, "")
	}
	spec, errs := rest.Apply(w.withSchedules(from))
	if len(errs) > 0 {
		return nil, invalid("", errs)
	}
	if w.cmd.Spec = spec; was.Lingers() {
		return w, w.accounts()
	}
	for _, step := range []func() error{w.opening, w.slot, w.naming, w.allMembers, w.accounts, w.expose, w.access, w.siteLimitsStay, w.atEnd, w.content, w.keepPaths, w.elastic, w.noWorkers, w.homes, w.imported, w.volumes, w.soon, w.paravirtual, w.nodeLosses, w.place} {
		if err := step(); err != nil {
			return w, err
		}
	}
	return w, nil
}

// resolved returns the change for a reservation with this specification, or what is wrong with it.
func (a *Change) resolved(r *round, spec api.Spec) (ch api.Change, errs []api.FieldError) {
	if errs = a.Change.Validate(); len(errs) > 0 {
		return ch, errs
	}
	if ch, errs = a.Change.Resolve(spec); len(errs) > 0 {
		return ch, errs
	}
	if len(a.Change.AddUsers)+len(a.Change.EditUsers)+len(a.Change.Only) > 0 {
		if errs = ch.Validate(); len(errs) > 0 {
			return ch, errs
		}
	}
	return ch, r.untellable(a.Change.Notify)
}

func (w *changePlan) leaves(worker string) bool {
	return slices.ContainsFunc(w.cmd.Leave, func(l fsm.Leave) bool { return l.Node == worker })
}

func (w *changePlan) conflict(why string, next ...api.Remedy) error {
	return &Refusal{Code: api.CodeConflict, Name: w.r.Name, Detail: fmt.Sprintf("%s cannot be changed so: %s", w.r.Name, why), Remedies: next}
}

// note adds a field to the plan, if its value changes.
func (w *changePlan) note(field, from, to, how, text string) {
	w.noteTexts(field, api.Stored(from).Text(), api.Stored(to).Text(), how, api.Stored(text).Text())
}

// noteTexts is note for texts with sizes or commands, and for what people have typed.
func (w *changePlan) noteTexts(field string, from, to api.Text, how string, note api.Text) {
	f := api.FieldChange{Field: field, How: how}
	f.From, f.FromParts = from.Fields()
	f.To, f.ToParts = to.Fields()
	f.Note, f.NoteParts = note.Fields()
	if f.From != f.To {
		w.fields = append(w.fields, f)
	}
}

func (w *changePlan) clock(t time.Time) string {
	return t.In(Zone(w.cmd.Zone)).Format("2006-01-02T15:04:05Z07:00")
}

// slot works out the new start and end.
func (w *changePlan) slot() error {
	if w.ch.Start != nil && w.r.State != api.StateBooked && w.r.State != api.StateWaitlisted {
		return w.conflict("it is "+string(w.r.State)+", its start is over", api.Step("extend or shorten it instead%s", api.Hint("--extend, --shorten, --end")))
	}
	if w.r.State == api.StateParked && w.ch.MovesSlot() {
		return w.conflict("it is parked and has no slot",
			api.Remedy{Text: "give it one with vcnctl resume", Action: "give it one", Command: "resume"}, wording.Flag("", "or change how long its disks are kept", "with --park-for"))
	}
	start, end := w.r.Start, w.r.End
	if w.ch.MovesSlot() {
		base := start
		if w.r.State == api.StateWaitlisted { // its earliest start may be over
			base = latest(start, w.now)
		}
		from, to, asap, err := w.ch.ResolveSlot(w.now, base, base.Add(end.Sub(start)), Zone(w.cmd.Zone))
		if err != nil {
			return SlotRefusal(err)
		}
		if w.ch.Start == nil {
			from, to = start, start.Add(to.Sub(from))
		} else {
			w.cmd.Asap, w.asap = asap, asap && w.r.State == api.StateBooked
		}
		start, end = from, to
	}
	if w.r.State != api.StateWaitlisted && w.r.State != api.StateParked && !end.After(w.now) {
		return w.conflict("its slot is over", wording.Do("reserve another one"))
	}
	w.moveTo(start, end)
	return nil
}

// moveTo sets the new slot.
func (w *changePlan) moveTo(start, end time.Time) {
	w.fields = slices.DeleteFunc(w.fields, func(f api.FieldChange) bool { return f.Field == "start" || f.Field == "end" })
	w.note("start", w.clock(w.r.Start), w.clock(start), api.HowInPlace, "")
	cut := ""
	if w.r.Running() && end.Before(w.r.End) {
		shorter := api.Reservation{Spec: w.cmd.Spec}
		if until := w.r.Reprieve.Until; until.After(end) {
			shorter.ParksUntil = until
		}
		cut = shorter.Cut()
	}
	w.note("end", w.clock(w.r.End), w.clock(end), api.HowInPlace, cut)
	w.times.start, w.times.end = start, end
	w.cmd.Start, w.cmd.End = start, end
	if w.ch.MovesSlot() {
		w.cmd.Spec.Slot = w.slotText(start, end)
	}
}

// slotText returns a slot as the specification keeps it. The start stays asap until provisioning
// begins, so that the same file does not ask for it again.
func (w *changePlan) slotText(start, end time.Time) api.Slot {
	if w.cmd.Asap && (w.r.State == api.StateBooked || w.r.State == api.StateWaitlisted) {
		return api.Slot{Start: api.StartAsap, End: w.clock(end), Zone: w.cmd.Zone}
	}
	return api.Slot{Start: w.clock(start), End: w.clock(end), Zone: w.cmd.Zone}
}

// soon moves an asap slot to the time at which the cluster can be ready. An end that was given stays.
func (w *changePlan) soon() error {
	if !w.asap {
		return nil
	}
	d := &draft{spec: w.cmd.Spec, rolls: w.cmd.Rolls, recipes: digests(w.cmd.Recipes), nodes: w.cmd.Nodes, pinStorage: w.r.Kept}
	lead := w.leadOf(w.v, d, w.now)
	end := w.times.end
	if w.ch.End == nil {
		end = end.Add(lead)
	}
	start := w.times.start.Add(lead)
	if end.Sub(start) < api.SlotLengthMin {
		return invalid("", []api.FieldError{{Field: "end", Value: *w.ch.End,
			Want: fmt.Sprintf("a time at least 1m after it can be ready, %s: to provision it takes about %s", w.clock(start), api.FormatDuration(lead))}})
	}
	w.moveTo(start, end)
	return nil
}

func duration(s string) time.Duration {
	d, _ := api.ParseDuration(s) // it was validated
	return d
}

func (w *changePlan) atEnd() error {
	old, now := w.r.Spec, w.cmd.Spec
	action := func(s api.Spec) string {
		if s.AtEnd == nil || s.AtEnd.Action == "" {
			return api.EndRelease
		}
		return s.AtEnd.Action
	}
	w.note("atEnd.action", action(old), action(now), api.HowInPlace, "")
	w.note("atEnd.grace", api.FormatDuration(old.Grace()), api.FormatDuration(now.Grace()), api.HowInPlace, "")
	if w.r.State == api.StateParked && action(old) == api.EndPark && action(now) != api.EndPark {
		return w.conflict("it is parked, so its end is to park it", wording.Do("resume it first"), wording.Run("to delete its disks now", "release "+w.r.Name))
	}
	if action(now) == api.EndPark || w.r.State == api.StateParked {
		w.note("atEnd.parkFor", api.FormatDuration(old.ParkFor()), api.FormatDuration(now.ParkFor()), api.HowInPlace, "")
	}
	w.note("atEnd.warn", warnText(old), warnText(now), api.HowInPlace, "")
	text := func(n *api.Notify) string {
		if n == nil {
			return ""
		}
		return strings.TrimSpace(n.Webhook + " " + n.Mail)
	}
	w.note("notify", text(old.Notify), text(now.Notify), api.HowInPlace, "")
	w.cmd.Grace = now.Grace()
	w.times.grace, w.times.parkFor = w.cmd.Grace, 0
	if action(now) == api.EndPark {
		w.times.parkFor = now.ParkFor()
	}
	if now.ParkFor() > old.ParkFor() {
		return parkFits(w.v, now.ParkFor())
	}
	return nil
}

// warnText lists the warnings before the end. The default is not listed, because it depends on the length of the slot.
func warnText(s api.Spec) string {
	if slices.Equal(s.Warnings(), api.Spec{}.Warnings()) {
		return "default"
	}
	var out []string
	for _, d := range s.Warnings() {
		out = append(out, api.FormatDuration(d))
	}
	return strings.Join(out, ", ")
}

// Show returns what the change does, by the last plan.
func (a *Change) Show() api.ChangePlan {
	w := a.plan
	p := api.ChangePlan{Name: w.r.Name, Fields: w.fields, LosesData: w.losesData(), Start: w.times.start, End: w.times.end, Nodes: []api.Node{}}
	if p.Fields == nil {
		p.Fields = []api.FieldChange{}
	}
	p.NewerRolls = w.newerRolls()
	if f, ok := w.moves.note(); ok {
		p.Fields = append(p.Fields, f)
	}
	for i := range w.cmd.Nodes {
		n := showNode(w.v, &w.cmd.Nodes[i], w.now)
		if w.r.Running() && i < len(w.r.Nodes) {
			n.State, n.Stopped = w.r.Nodes[i].Shown()
			n.Since = w.r.Nodes[i].Since
		}
		if w.leaves(n.Name) {
			n.State, n.Stopped = model.NodeDraining, false
		}
		p.Nodes = append(p.Nodes, n)
	}
	return p
}

// Reservation returns the reservation as it was when the change was planned last.
func (a *Change) Reservation() *model.Reservation { return &a.plan.r }
