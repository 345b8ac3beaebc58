package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Each Raft peer has the whole state in memory, so the policy recordsMax limits the part of one project. The leader
// checks the size before it commits. Requests that are in flight together can therefore pass the limit by their own size.

// recordsReserveShare is the part of the limit by which a full project can still grow. It keeps running clusters and existing
// data usable: their owners can extend, change, restore and fetch files.
const recordsReserveShare = 0.25

// growth says how a command adds to the records of a project.
type growth struct {
	project    string // empty if the command adds nothing, or must never be refused
	useReserve bool
}

// growthOf classifies the commands that a project's members can repeat without end.
func growthOf(v *fsm.View, cmd fsm.Command) growth {
	changeOf := func(reservation string) growth {
		r, _ := v.Reservation(reservation)
		return growth{project: r.Project, useReserve: true}
	}
	changeOfCourse := func(course string) growth {
		if dates := v.Dates(course); len(dates) > 0 {
			return changeOf(dates[0].ID)
		}
		return growth{}
	}
	switch cmd := cmd.(type) {
	case fsm.ReservationBook:
		if len(cmd.Reservations) > 0 {
			return growth{project: cmd.Reservations[0].Project, useReserve: cmd.Reservations[0].OnDemand()}
		}
	case fsm.HoldPlace:
		return growth{project: cmd.Hold.Project}
	case fsm.VolumeCreate:
		if !cmd.Scheduled {
			return growth{project: cmd.Project, useReserve: cmd.From != "" || cmd.Backup != ""}
		}
	case fsm.ReservationChange:
		if !locksOut(v, cmd) {
			return changeOf(cmd.ID)
		}
	case fsm.ReservationResume:
		return changeOf(cmd.ID)
	case fsm.NodePower:
		return changeOf(cmd.ID)
	case fsm.NodeReinstall:
		return changeOf(cmd.ID)
	case fsm.CodesChange:
		if len(cmd.New) > 0 {
			return changeOf(cmd.ID)
		}
	case fsm.LinksChange:
		if len(cmd.Make) > 0 {
			return changeOfCourse(cmd.Course)
		}
	case fsm.AccountKeysSet:
		if len(cmd.Keys) > 0 {
			return changeOfCourse(cmd.Course)
		}
	case fsm.VolumeRefill:
		d, _ := v.DataVolume(cmd.Volume)
		return growth{project: d.Project, useReserve: true}
	case fsm.TokenCreate:
		return growth{project: cmd.Token.Project, useReserve: true}
	}
	return growth{}
}

// locksOut reports whether a change removes accounts from a running cluster, and adds or changes none.
func locksOut(v *fsm.View, cmd fsm.ReservationChange) bool {
	r, _ := v.Reservation(cmd.ID)
	accounts := cmd.Accounts
	return r.Running() && accounts != nil && len(accounts.Remove) > 0 && len(accounts.Set) == 0
}

// checkRecords returns a problem if the command would add to the records of a project that is full.
func (c *Control) checkRecords(cmd fsm.Command) error {
	v := c.cfg.State.View()
	return c.checkGrowth(v, growthOf(v, cmd))
}

func (c *Control) checkGrowth(v *fsm.View, g growth) error {
	if g.project == "" {
		return nil
	}
	m, _ := v.Meta()
	limit, sizes := m.Policy.RecordsLimit(), c.cfg.State.RecordSizes(g.project)
	allowed := limit
	if g.useReserve {
		allowed += int64(recordsReserveShare * float64(limit))
	}
	if sizes.Total() < allowed {
		return nil
	}
	return recordsProblem(g.project, sizes, limit)
}

// checkRecordsOfSteps checks all steps of a proposal, so that none is applied if a later one would be refused.
func (c *Control) checkRecordsOfSteps(p *plan.Proposal) error {
	for _, s := range p.Steps {
		if err := c.checkRecords(s.Command); err != nil {
			return err
		}
	}
	return nil
}

// postponesAccounts reports whether a reservation has to wait for the accounts that its project's members are due. One new
// key would otherwise enlarge all bookings of a full project at once. A reservation waits at most until it is provisioned.
func (c *Control) postponesAccounts(id string) bool {
	v := c.cfg.State.View()
	r, _ := v.Reservation(id)
	if r.Placed() || c.checkGrowth(v, growth{project: r.Project, useReserve: true}) == nil {
		return false
	}
	due, _ := v.AccountsDue(&r)
	return textSize(due) > textSize(r.Spec.Users)
}

// textSize returns the length of the accounts' names and keys.
func textSize(users []api.User) (n int) {
	for _, u := range users {
		n += len(u.Name)
		for _, key := range u.Keys {
			n += len(key)
		}
	}
	return n
}

// recordAdvice names each kind of record, and says how it shrinks.
var recordAdvice = map[fsm.RecordKind]struct{ name, shrinks string }{
	fsm.RecordReservations: {"reservations and their accounts",
		"cancel series that are not needed; vcn forgets a reservation " + wording.Span(model.ClosedLife) + " after it has ended or was cancelled"},
	fsm.RecordVolumes:         {"volumes and their snapshots", "delete volumes and snapshots that are not needed"},
	fsm.RecordUsage:           {"usage records", fmt.Sprintf("vcn sums up usage records after %d months", model.LedgerDayMonths)},
	fsm.RecordAccess:          {"tokens, invitations and account names", "revoke tokens and invitations that are not needed"},
	fsm.RecordIdempotencyKeys: {"idempotency keys", "stop the program that sends so many changes; vcn forgets each key after " + wording.Span(model.KeyLife)},
}

func recordsProblem(project string, sizes fsm.RecordSizes, limit int64) *api.Problem {
	largest := slices.MaxFunc(slices.Sorted(maps.Keys(sizes)), func(a, b fsm.RecordKind) int { return cmp.Compare(sizes[a], sizes[b]) })
	advice := recordAdvice[largest]
	detail := fmt.Sprintf("the records of project %s take %s, and the site allows %s; %s take %s",
		project, api.Quantity(sizes.Total()).Short(), api.Quantity(limit).Short(), advice.name, api.Quantity(sizes[largest]).Short())
	return advise(api.CodeConflict, detail, wording.Do(advice.shrinks), wording.Run("an operator can raise the limit", "policy set --records-max SIZE"))
}
