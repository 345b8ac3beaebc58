package world

import (
	"context"
	"fmt"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// In some worlds all clusters name all members of their project, and ben comes and goes.

const worldIssuer = "https://id.example.org"

var benID = fsm.PersonID(worldIssuer, "ben")

// introduceBen writes the login and the profile of ben.
func (w *World) introduceBen(at time.Time) {
	w.mustApply(loginOfBen("first", at), at)
	w.mustApply(fsm.ProfileSet{Person: benID, Account: "ben", Keys: []string{aliceKey}}, at)
}

var bensClaims = fsm.Claims{Issuer: worldIssuer, Subject: "ben", Mail: "ben@example.org"}

func loginOfBen(session string, at time.Time) fsm.SessionBegin {
	return fsm.SessionBegin{Session: model.Session{ID: api.SessionPrefix + session, Hash: make([]byte, 32), Expires: at.Add(time.Hour)}, Claims: &bensClaims}
}

// benCanLogIn tries a login on a copy of the state. The provider always vouches for him.
func benCanLogIn(v *fsm.View) bool {
	return v.DryRun().Apply(loginOfBen("trial", v.Clock()), v.Clock()) == nil
}

// toggleBensRemoval has the operator remove ben from the site, or let him in again.
func (a *access) toggleBensRemoval(ctx context.Context, c *control.Control) error {
	return a.toggleDenial(denial{removedPerson, "studio"}, func(removed bool) (err error) {
		if removed {
			_, err = c.People().RemovePerson(ctx, operator(), benID, false)
		} else {
			_, err = c.People().AdmitPerson(ctx, operator(), benID)
		}
		return err
	})
}

// moveBen makes ben a member. If he is one, he leaves or becomes a viewer. If he was removed from the site, he is
// let in again.
func (a *access) moveBen(ctx context.Context, c *control.Control) error {
	c.People().NoteSessionUse(api.SessionPrefix + "first") // he has asked for it, as the API would note
	if a.denials[denial{removedPerson, "studio"}] != 0 {
		return a.toggleBensRemoval(ctx, c)
	}
	leaves := benIsMember(a.w.log.view)
	return a.setDenial(denial{removedMember, "studio"}, leaves, func() (err error) {
		switch {
		case !leaves:
			_, err = c.People().SetMember(ctx, somebody(), "studio", api.MemberRequest{Who: benID, Role: api.RoleMember})
		case a.w.rng.IntN(2) == 0:
			_, err = c.People().SetMember(ctx, somebody(), "studio", api.MemberRequest{Who: benID, Role: api.RoleViewer})
		default:
			_, err = c.People().RemoveMember(ctx, somebody(), "studio", benID, "")
		}
		return err
	})
}

func benIsMember(v *fsm.View) bool { return v.RoleIn("studio", benID) == api.RoleMember }

// accountDebts lists the reservations that have ben's account and should not, or the reverse.
func accountDebts(v *fsm.View) (out []debt) {
	for r := range v.EachReservation() {
		if member := benIsMember(v); r.Project == "studio" && r.Spec.AllMembers && r.TakesCodes() && r.HasAccount("ben") != member {
			// The entry is named because ben may come and go between two looks.
			out = append(out, debt{fmt.Sprintf("%s does not follow ben, who is a member since entry %d: %t", r.Name, v.MembersIndex(), member), examineEvery})
		}
	}
	return out
}

// checkAccounts fails if an entry has taken the account of a member, or one with keys of its own. A cancelled
// reservation needs no accounts, because it can never run.
func checkAccounts(before, v *fsm.View) error {
	for old := range before.EachReservation() {
		r, ok := v.Reservation(old.ID)
		for _, u := range old.Spec.Users {
			stays := u.Name != mallory.Name && (u.Member == "" || v.RoleIn(r.Project, u.Member) == api.RoleMember)
			if ok && r.State != api.StateCancelled && stays && !r.HasAccount(u.Name) {
				return fmt.Errorf("%s has lost the account of %s, who has not left", r.Name, u.Name)
			}
		}
	}
	return nil
}
