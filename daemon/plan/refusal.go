package plan

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
	"vcn/rolls"
)

// errSlotTaken means that a slot that was found without the lock is not free any more.
var errSlotTaken = errors.New("the slot that was found is taken meanwhile")

// errMovesGone means that promises cannot move as planned any more.
var errMovesGone = fmt.Errorf("promises cannot be moved as planned: %w: %w", errSlotTaken, fsm.ErrChanged)

// ErrNothingToDo means that nothing has to be planned any more.
var ErrNothingToDo = errors.New("there is nothing to do any more")

// stale lists the refusals that mean that the state moved under a plan.
var stale = []error{
	errSlotTaken, fsm.ErrChanged, fsm.ErrTurn, fsm.ErrNoHold, fsm.ErrEndPassed,
	fsm.ErrVolumeBooked, fsm.ErrNoCapacity, fsm.ErrHostUnfit, fsm.ErrUnknownHost, fsm.ErrUnknownImage, fsm.ErrPoolEmpty, fsm.ErrRollGone, fsm.ErrLimit,
}

// Stale reports whether an error of Propose, or a refusal of the state, means that the state
// moved under the plan. Another plan may then do.
func Stale(err error) bool {
	return slices.ContainsFunc(stale, func(known error) bool { return errors.Is(err, known) })
}

// Refusal is a problem together with what the planner needs to look for alternatives. The planner fills Causes and
// Remedies, and package control derives the fields that repeat them as text.
type Refusal struct {
	api.Problem
	Name    string // the reservation that Detail is about, if it matters
	Pools   bool   // the pools of identifiers are used up
	short   *placement.NoFit
	storage *fsm.StorageShortage // nil unless a quota of storage refuses it
}

type advice = []api.Remedy

// Remedies that package control gives too, when the state refuses a command.
var (
	EnlargePool = api.Step("an operator can enlarge the pool%s", api.Hint("vcnctl pool add"))
	GiveBack    = api.Step("give back what is not needed, or ask the operator%s", api.Hint("vcnctl policy show"))
)

func (r *Refusal) Error() string { return r.Detail }

// Why returns the causes of a refusal, or else what it says.
func (r *Refusal) Why() []api.Cause {
	switch {
	case len(r.Causes) > 0:
		return r.Causes
	case len(r.Errors) > 0:
		return []api.Cause{{Kind: api.CauseField, Text: r.Errors[0].Error(), Field: &api.Short(r.Errors)[0]}}
	}
	return []api.Cause{{Kind: r.Kind, Text: r.Detail, Parts: r.Parts, Name: r.Name}}
}

// causesOf returns the causes of a refusal of placement.
func causesOf(no *placement.NoFit) []api.Cause {
	causes := wording.Plain(no.Reasons...)
	for i, w := range no.Words {
		s := no.Shortages[i]
		causes[i] = api.Cause{Kind: api.CauseShortage, Class: s.Class, Text: w.Text,
			Shortage: &api.Shortage{Resource: s.Resource.Name, Amount: s.Short, At: s.At.UTC(), Wanted: s.Of, Missing: s.Missing, Each: w.Each}}
	}
	return causes
}

// WithPromisedAddresses returns the refusal with a reason that names the promised addresses, if there are any.
// The calendar does not show them.
func (r Refusal) WithPromisedAddresses(v *fsm.View) *Refusal {
	if n := len(v.PromisedAddresses()); n > 0 {
		m, _ := v.Meta()
		r.Causes = append(slices.Clone(r.Causes), api.Cause{Text: fmt.Sprintf("clusters and series that keep their addresses hold %d of the %d %s, also while they do not run",
			n, m.Pools.Clusters(), m.Pools.Scarcest())})
	}
	return &r
}

// invalid refuses a request because of its fields. An empty detail counts them.
func invalid(detail string, errs []api.FieldError) *Refusal {
	p := api.Invalid(detail, errs)
	return &Refusal{Code: p.Code, Kind: p.Kind, Detail: p.Detail, Errors: errs}
}

// nameTaken refuses the name of another reservation.
func nameTaken(other *model.Reservation) *Refusal {
	project, name := other.Project, other.Name
	if other.State == api.StateEnding && other.Outcome != api.StateParked {
		return &Refusal{Code: api.CodeConflict, Detail: fmt.Sprintf("the reservation %s of project %s is still ending", name, project),
			Remedies: advice{wording.Do("its name is free when it has ended"), wording.RunWith("wait for that", "watch "+name)}}
	}
	return &Refusal{Code: api.CodeConflict, Kind: api.CauseNameTaken, Name: name,
		Detail: fmt.Sprintf("project %s has a live reservation named %s", project, name),
		Remedies: advice{{Text: "to change that one: vcnctl change " + name + " (with --dry-run it says what that would do)", Command: "change " + name},
			wording.Do("for another cluster choose another name")}}
}

// noFit turns a refusal of placement into one that people can read.
func noFit(err error) error {
	var known *Refusal
	var behind *behindError
	var volume *volumeError
	var limit *limitError
	var short *placement.NoFit
	switch {
	case err == nil || errors.As(err, &known):
		return err
	case errors.As(err, &behind):
		return behind.refusal()
	case errors.As(err, &volume):
		return volume.refusal()
	case errors.As(err, &limit):
		return limit.refusal()
	case !errors.As(err, &short):
		return fmt.Errorf("place nodes: %w", err)
	}
	const when = "(vcnctl when shows what there is)"
	wait := wording.Flag(api.RemedyWaitlist, "or join the waitlist", "(reserve --wait-for)")
	next := advice{wording.Flag(api.RemedyAskOther, "ask for less, for smaller nodes, or for another time", when), wait}
	pools := slices.ContainsFunc(short.Shortages, func(s placement.Shortage) bool { return s.Resource == calendar.Units.Info() })
	if pools {
		next = advice{wording.Flag(api.RemedyAskOther, "ask for another time", when), wait, EnlargePool}
	}
	return &Refusal{Code: api.CodeNoFit, Kind: api.CauseShortage, Detail: "the hosts cannot carry this in that slot",
		Causes: causesOf(short), Pools: pools, short: short, Remedies: next}
}

// shortage returns err if it refuses something that the hosts cannot carry, or else nil.
func shortage(err error) *Refusal {
	var r *Refusal
	if errors.As(err, &r) && r.short != nil {
		return r
	}
	return nil
}

// wantsRoom reports whether a refusal is due to what is booked on hosts.
func wantsRoom(err error) bool {
	var no *placement.NoFit
	if r := shortage(err); r != nil {
		no = r.short
	} else if !errors.As(err, &no) {
		return false
	}
	if no == nil || len(no.Shortages) == 0 { // a waitlisted reservation goes first
		return false
	}
	return !slices.ContainsFunc(no.Shortages, func(s placement.Shortage) bool {
		return s.Resource == placement.HostUnusable || s.Resource == calendar.Units.Info()
	})
}

func OfferGone() *Refusal {
	return &Refusal{Code: api.CodeExpired,
		Detail: "this offer is not held any more: its time is over, or one of its alternatives was taken", Remedies: advice{wording.Run("ask again", "when")}}
}

func NoReservation(id string) *Refusal {
	return &Refusal{Code: api.CodeNotFound, Detail: "there is no reservation " + id, Remedies: advice{wording.Listed("list --all")}}
}

// SlotRefusal turns an error of reading a slot into one that people can read.
func SlotRefusal(err error) error {
	var fe api.FieldError
	if errors.As(err, &fe) {
		return invalid("the slot is not possible", []api.FieldError{fe})
	}
	return fmt.Errorf("resolve slot: %w", err)
}

// keptTooShort refuses a slot for a parked reservation. Before that slot, the storage of its
// disks is promised to others.
func keptTooShort(until time.Time, zone string) error {
	return &Refusal{Code: api.CodeNoFit, Detail: "its disks cannot be kept until that slot",
		Causes:   wording.Plain("the storage of its disks is promised to others from " + until.In(Zone(zone)).Format(time.RFC3339)),
		Remedies: advice{wording.Do("ask for an earlier slot")}}
}

// endsTooSoon refuses a fixed end that leaves no slot.
func endsTooSoon(d *draft, s slotTimes) error {
	want := "a time at least 1m after the start, " + s.start.UTC().Format(time.RFC3339)
	if d.window.Asap {
		want = fmt.Sprintf("a time at least 1m after it can be ready, %s: to provision it takes about %s",
			s.start.UTC().Format(time.RFC3339), api.FormatDuration(s.lead))
	}
	return invalid("the slot is not possible", []api.FieldError{{Field: "slot.end", Value: d.spec.Slot.End, Want: want}})
}

// rollProblem returns what is wrong with rolls. field is their place in the request.
func rollProblem(field string, names []string, err error) error {
	known := []error{rolls.ErrInvalid, rolls.ErrMissing, rolls.ErrVersion, rolls.ErrConflict, rolls.ErrCycle, rolls.ErrClash, rolls.ErrAppliance}
	if !slices.ContainsFunc(known, func(k error) bool { return errors.Is(err, k) }) {
		return fmt.Errorf("resolve rolls %v: %w", names, err)
	}
	p := invalid(err.Error(), nil)
	value, want := strings.Join(names, ", "), "rolls that work together"
	var re *rolls.ResolveError
	if errors.As(err, &re) {
		p.Detail = re.Error()
		if len(re.Chain) > 0 {
			for i, n := range names {
				if n == re.Chain[0] || strings.HasPrefix(n, re.Chain[0]+"@") {
					field, value = fmt.Sprintf("%s[%d]", field, i), n
					break
				}
			}
		}
		if re.Kind == rolls.ErrMissing {
			want = "a known roll"
		}
	}
	p.Errors = []api.FieldError{{Field: field, Value: value, Want: want}}
	p.Remedies = advice{wording.Run("list the rolls", "roll list")}
	p.Remedies[0].Text += ", or GET " + api.PathRolls
	return p
}
