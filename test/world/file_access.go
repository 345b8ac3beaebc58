package world

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// attic is a project with a small budget. Its members ada and bo have clusters with a guest, and ask for their files
// between these. Only ada ever has sudo, and bo comes and goes.
const attic = "attic"

var (
	adaID, boID  = fsm.PersonID(worldIssuer, "ada"), fsm.PersonID(worldIssuer, "bo")
	atticMembers = map[string]string{adaID: "ada", boID: "bo"}
	atticMounts  = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}, {Name: "data", Mount: "/data"}}
)

// visits are the people of the attic, and what they have asked for.
type visits struct {
	w            *World
	askedClosed  map[string]bool      // by the name of a cluster
	wardFiles    map[string]bool      // the ids of volumes whose last cluster was closed
	transferring map[string]time.Time // by access: until when
	earlySudo    []string             // the ids of accesses that had sudo before volumes had owners
}

func (x *visits) noteSudo(r *model.Reservation) {
	hasSudo := r.IsFileAccess() && slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Admin })
	if hasSudo && x.w.log.format < fsm.FormatReads && !slices.Contains(x.earlySudo, r.ID) {
		x.earlySudo = append(x.earlySudo, r.ID)
	}
}

// losesSudoByUpgrade reports whether an access from before the upgrade has sudo on a volume that is private now.
// The changelog says that such an access ends.
func (x *visits) losesSudoByUpgrade(v *fsm.View, r *model.Reservation) bool {
	if !slices.Contains(x.earlySudo, r.ID) || x.w.log.format < fsm.FormatReads {
		return false
	}
	return slices.ContainsFunc(r.Spec.Volumes, func(m api.VolumeMount) bool {
		d, ok := v.DataVolumeByName(r.Project, m.Name)
		return ok && d.Private()
	})
}

// introduce writes the project and its members, in one world of eleven.
func (x *visits) introduce(at time.Time) {
	w := x.w
	if w.seed%11 != 9 {
		return
	}
	x.askedClosed, x.wardFiles, x.transferring = map[string]bool{}, map[string]bool{}, map[string]time.Time{}
	w.mustApply(fsm.ProjectSet{Project: model.Project{Name: attic, Budgets: []api.Budget{{Hours: 2, Per: api.PerDay}}}}, at)
	for i, id := range []string{adaID, boID} {
		name := atticMembers[id]
		w.mustApply(fsm.SessionBegin{Session: model.Session{ID: api.SessionPrefix + name, Hash: slices.Repeat([]byte{byte(1 + i)}, 32), Expires: at.Add(time.Hour)},
			Claims: &fsm.Claims{Issuer: worldIssuer, Subject: name}}, at)
		w.mustApply(fsm.ProfileSet{Person: id, Account: name, Keys: []string{aliceKey}}, at)
		w.mustApply(fsm.MemberSet{Member: model.Member{Project: attic, Person: id, Role: api.RoleMember}}, at)
	}
}

func (x *visits) begin() {
	w := x.w
	if x.askedClosed == nil {
		return
	}
	w.idling.forsaken = map[string]bool{}
	for at := time.Minute; at < busyFor; at += time.Duration(w.rng.Int64N(int64(40 * time.Minute))) {
		w.sched.spawn(w.people.life.ctx, w.people.life, at, "somebody of the attic", x.come)
	}
}

func (x *visits) come(ctx context.Context) {
	w := x.w
	if w.leader == nil || w.healed {
		return
	}
	c, id := w.leader.proc.control, pick(w, []string{adaID, boID})
	who := caller.Caller{Person: id, Name: atticMembers[id], Project: attic, Grants: []caller.Grant{{Role: caller.Member, Project: attic}}}
	for _, m := range atticMounts {
		if _, ok := w.log.view.DataVolumeByName(attic, m.Name); !ok {
			_, err := c.CreateVolume(ctx, somebody(), api.VolumeRequest{Name: m.Name, Project: attic, Size: api.GiB})
			w.people.hears("create "+m.Name+" in the attic", nil, err)
		}
		if d, ok := w.log.view.DataVolumeByName(attic, m.Name); ok && d.Private() {
			w.people.hears("share "+m.Name+" in the attic", nil, c.ShareVolume(ctx, somebody(), d.ID, true))
		}
	}
	switch n := w.rng.IntN(12); {
	case n < 3 || len(x.askedClosed) == 0:
		x.reserve(ctx, c, who)
	case n == 3 && w.log.view.RoleIn(attic, boID) != "":
		_, err := c.People().RemoveMember(ctx, somebody(), attic, boID, "")
		w.people.hears("remove bo", nil, err)
	case n < 6 && w.log.view.RoleIn(attic, boID) == "":
		_, err := c.People().SetMember(ctx, somebody(), attic, api.MemberRequest{Who: boID, Role: api.RoleMember})
		w.people.hears("add bo", nil, err)
	default:
		x.open(ctx, c, who)
	}
}

func (x *visits) reserve(ctx context.Context, c *control.Control, who caller.Caller) {
	w := x.w
	w.people.made++
	spec := api.Spec{Name: fmt.Sprintf("a%d", w.people.made), Project: attic, Slot: api.Slot{Start: api.StartAsap, For: "25m"}, Workers: []api.WorkerGroup{{Count: 1}},
		Users: []api.User{{Name: "ada", Admin: true}, {Name: "guest", Link: true, Admin: true}}, AllMembers: true, Volumes: atticMounts}
	if x.askedClosed[spec.Name] = w.rng.IntN(2) == 0; x.askedClosed[spec.Name] {
		spec.Reach, spec.ReachFrom = []string{api.ReachNone}, []string{api.ReachNone}
	}
	r, err := c.Reserve(ctx, who, spec)
	w.people.hears("reserve "+spec.Name, r, err)
}

func (x *visits) open(ctx context.Context, c *control.Control, who caller.Caller) {
	w := x.w
	d, _ := w.log.view.DataVolumeByName(attic, pick(w, atticMounts).Name)
	r, _, err := c.OpenFiles(ctx, who, d.ID, "")
	w.people.clicks++
	w.people.hears(who.Name+" opens "+d.Name, nil, err)
	if p, refused := errors.AsType[*api.Problem](err); refused && p.Limit != "" {
		w.fail("the %s keeps %s from their files: %v", p.Limit, who.Name, err)
	}
	if err != nil || !r.IsFileAccess() {
		return
	}
	if r.Files.Asker != who.Person || !r.HasAccount(who.Name) {
		w.fail("%s has asked for files, and is sent to %s with %+v", who.Name, r.Name, r.Spec.Users)
	}
	switch w.rng.IntN(3) {
	case 0:
		w.idling.forsaken[r.ID] = true
	case 1:
		x.transferring[r.ID] = time.Now().Add(time.Hour)
	}
	w.pokeAll()
}

// mark lets hosts see the transfers.
func (x *visits) mark(rep *model.HostReport) {
	for k := range rep.Objects {
		if o := &rep.Objects[k]; o.Kind == model.KindNode && o.State == model.ObjReady {
			o.Transferring = !o.Quiet && time.Now().Before(x.transferring[o.Reservation])
		}
	}
}

// check returns an error if an access to files has more than its person's account, or reaches more than the last
// cluster of its volume was asked to, or if somebody has two.
func (x *visits) check(v *fsm.View) error {
	for _, d := range v.DataVolumes(attic) {
		// A closed cluster that has not come up has left nothing there, and a restore may forget it.
		if r, ok := v.Reservation(d.Reservation); ok && !r.IsFileAccess() && (!x.askedClosed[r.Name] || !r.ReadyAt.IsZero()) {
			x.wardFiles[d.ID] = x.askedClosed[r.Name]
		}
	}
	has := map[string]bool{}
	for r := range v.EachReservation() {
		if r.Project != attic || !r.IsFileAccess() || !r.Running() {
			continue
		}
		asker := r.Files.Asker
		isForeign := func(u api.User) bool { return u.Name != atticMembers[asker] || u.Admin && asker != adaID }
		closed := v.AssignmentFor(r.Nodes[0].Host).Clusters[r.ID].Closed
		switch {
		case has[asker]:
			return fmt.Errorf("%s is a second access to files of %s", r.Name, atticMembers[asker])
		case slices.ContainsFunc(r.Spec.Users, isForeign), len(r.Nodes) > 1, len(r.Spec.Expose) > 0:
			return fmt.Errorf("%s of %s has the accounts %+v, %d nodes and the ports %v", r.Name, atticMembers[asker], r.Spec.Users, len(r.Nodes), r.Spec.Expose)
		case x.w.host(r.Nodes[0].Host).gone: // it runs nowhere, and no rules are sent there
		case x.wardFiles[r.Files.Volume] && (closed == nil || len(closed.Reach)+len(closed.From) > 0):
			return fmt.Errorf("%s has the files of a closed cluster, and the rules %+v", r.Name, closed)
		}
		has[asker] = true
	}
	return nil
}

// fileAccessDebts lists the accesses to files of people who have left.
func fileAccessDebts(v *fsm.View) (out []debt) {
	for r := range v.Openings() {
		if r.IsFileAccess() && v.RoleIn(r.Project, r.Files.Asker) == "" {
			out = append(out, debt{fmt.Sprintf("%s goes on, and its person has left in entry %d", r.Name, v.MembersIndex()), examineEvery})
		}
	}
	return out
}
