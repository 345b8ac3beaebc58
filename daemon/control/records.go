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

// A full project can still grow by these parts of the limit.
const (
	// reserveForChanges keeps running clusters and existing data usable: their owners can extend, change, restore and fetch files.
	reserveForChanges = 0.25
	// reserveForRemovals lets owners remove people from bookings. That needs a bound too, because an occurrence then gets its
	// own copy of the other accounts.
	reserveForRemovals = 1.0
)

// growth says how a command adds to the records of a project.
type growth struct {
	project string  // empty if the command adds nothing, or must never be refused
	reserve float64 // the part of the limit by which the command may exceed it
}

// growthOf classifies the commands that a project's members can repeat without end.
func growthOf(v *fsm.View, cmd fsm.Command) growth {
	changeOf := func(reservation string) growth {
		r, _ := v.Reservation(reservation)
		return growth{project: r.Project, reserve: reserveForChanges}
	}
	changeOfCourse := func(course string) growth {
		if dates := v.Dates(course); len(dates) > 0 {
			return changeOf(dates[0].ID)
		}
		return growth{}
	}
	reserveIf := func(usesExistingData bool) float64 {
		if usesExistingData {
			return reserveForChanges
		}
		return 0
	}
	switch cmd := cmd.(type) {
	case fsm.ReservationBook:
		if len(cmd.Reservations) > 0 {
			return growth{project: cmd.Reservations[0].Project, reserve: reserveIf(cmd.Reservations[0].OnDemand())}
		}
	case fsm.HoldPlace:
		return growth{project: cmd.Hold.Project}
	case fsm.VolumeCreate:
		if !cmd.Scheduled {
			return growth{project: cmd.Project, reserve: reserveIf(cmd.From != "" || cmd.Backup != "")}
		}
	case fsm.ReservationChange:
		switch r, _ := v.Reservation(cmd.ID); {
		case onlyRemovesAccounts(cmd) && r.Running():
			return growth{}
		case onlyRemovesAccounts(cmd), !enlarges(cmd, &r):
			return growth{project: r.Project, reserve: reserveForRemovals}
		}
		return changeOf(cmd.ID)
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
	case fsm.PeopleEdit: // a full project must still be able to end a link that has gone astray
		if dates := v.Dates(cmd.Course); len(dates) > 0 {
			return growth{project: dates[0].Project, reserve: reserveForRemovals}
		}
	case fsm.AccountKeysSet:
		if len(cmd.Keys) > 0 {
			return changeOfCourse(cmd.Course)
		}
	case fsm.VolumeRefill:
		d, _ := v.DataVolume(cmd.Volume)
		return growth{project: d.Project, reserve: reserveForChanges}
	case fsm.InvitationSet:
		if !cmd.Revoke && !cmd.Invitation.Again { // a manager who has lost the login must be able to make room
			return growth{project: cmd.Invitation.Project, reserve: reserveForChanges}
		}
	case fsm.TokenCreate:
		return growth{project: cmd.Token.Project, reserve: reserveForChanges}
	}
	return growth{}
}

// enlarges reports whether a change adds accounts, nodes or time to a reservation. Other changes may be needed to narrow
// access or to save data.
func enlarges(cmd fsm.ReservationChange, r *model.Reservation) bool {
	users := cmd.Spec.Users
	if cmd.Accounts != nil {
		users = cmd.Accounts.Set
	}
	isNew := func(u api.User) bool { return !r.HasAccount(u.Name) }
	return slices.ContainsFunc(users, isNew) || len(cmd.Nodes) > len(r.Nodes) || cmd.End.After(r.End)
}

// onlyRemovesAccounts reports whether a change removes accounts, and adds or changes none.
func onlyRemovesAccounts(cmd fsm.ReservationChange) bool {
	accounts := cmd.Accounts
	return accounts != nil && len(accounts.Remove) > 0 && len(accounts.Set) == 0
}

// RecordsUse returns the size of a project's records, and the limit.
func (c *Control) RecordsUse(project string) api.RecordsUse {
	m, _ := c.cfg.State.View().Meta()
	return api.RecordsUse{Bytes: c.cfg.State.RecordSizes(project).Total(), BytesMax: m.Policy.RecordsLimit()}
}

// checkBounds returns a problem if the command would add to a project that has too many records, or too much deleted data.
func (c *Control) checkBounds(cmd fsm.Command) error {
	v := c.cfg.State.View()
	return cmp.Or(c.checkGrowth(v, growthOf(v, cmd)), checkDeletedLimit(v, cmd, c.now()))
}

func (c *Control) checkGrowth(v *fsm.View, g growth) error {
	if g.project == "" {
		return nil
	}
	m, _ := v.Meta()
	limit, sizes := m.Policy.RecordsLimit(), c.cfg.State.RecordSizes(g.project)
	if allowed := limit + int64(g.reserve*float64(limit)); sizes.Total() < allowed {
		return nil
	}
	return recordsProblem(g.project, sizes, limit)
}

// checkBoundsOfSteps checks all steps of a proposal, so that none is applied if a later one would be refused.
func (c *Control) checkBoundsOfSteps(p *plan.Proposal) error {
	for _, s := range p.Steps {
		if err := c.checkBounds(s.Command); err != nil {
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
	if r.Placed() || c.checkGrowth(v, growth{project: r.Project, reserve: reserveForChanges}) == nil {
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
	fsm.RecordReservations:       {"reservations and their accounts", "cancel bookings that are not needed"},
	fsm.RecordClosedReservations: {"reservations that are over", "wait until vcn forgets them, " + wording.Span(model.ClosedLife) + " after their end or cancellation"},
	fsm.RecordVolumes:            {"volumes and their snapshots", "delete volumes and snapshots that are not needed"},
	fsm.RecordUsage:              {"usage records", fmt.Sprintf("vcn sums up usage records after %d months", model.LedgerDayMonths)},
	fsm.RecordAccess:             {"tokens, invitations and account names", "revoke tokens and invitations that are not needed"},
	fsm.RecordIdempotencyKeys:    {"idempotency keys", "stop the program that sends so many changes; vcn forgets each key after " + wording.Span(model.KeyLife)},
}

func recordsProblem(project string, sizes fsm.RecordSizes, limit int64) *api.Problem {
	largest := slices.MaxFunc(slices.Sorted(maps.Keys(sizes)), func(a, b fsm.RecordKind) int { return cmp.Compare(sizes[a], sizes[b]) })
	advice := recordAdvice[largest]
	detail := fmt.Sprintf("the records of project %s take %s, and the site allows %s; %s take %s",
		project, api.Quantity(sizes.Total()).Short(), api.Quantity(limit).Short(), advice.name, api.Quantity(sizes[largest]).Short())
	return advise(api.CodeConflict, detail, wording.Do(advice.shrinks), wording.Run("an operator can raise the limit", "policy set --records-max SIZE"))
}
