package httpapi

import (
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// accountOf returns a reservation and one of its accounts, if the caller may work as that account.
// Everybody may use their own, and names its reservation by id. Its owners and managers may use any account, because
// the consoles make them root there.
func (s *Server) accountOf(who caller.Caller, ref FindIn, account string) (model.Reservation, api.User, error) {
	v := s.cfg.State.View()
	if r, ok := v.Reservation(ref.ID); ok && r.Live() && !who.Reaches(r.Project) {
		if u, ok := r.Account(account); ok && ownerIn(v, who).owns(&r, u) {
			if err := checkNotSuspended(v, r.Project); err != nil {
				return model.Reservation{}, api.User{}, err
			}
			return r, u, nil
		}
	}
	r, err := ownedReservations.find(v, who, ref)
	if err != nil {
		return model.Reservation{}, api.User{}, err
	}
	u, ok := r.Account(account)
	if !ok {
		return model.Reservation{}, api.User{}, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("%s has no account %.100s", r.Name, account), "")
	}
	if !ownerIn(v, who).owns(&r, u) {
		if err := rights.CheckCluster(v, who, caller.UseAccount, &r); err != nil {
			return model.Reservation{}, api.User{}, err
		}
	}
	return r, u, nil
}

// accountOwner is what makes accounts a caller's own. The zero value owns none.
type accountOwner struct {
	link   model.Link // that the caller holds
	member func(project, person string) bool
	mail   string // that the provider has verified
}

func ownerIn(v *fsm.View, who caller.Caller) (o accountOwner) {
	if who.Link {
		if l, _ := v.Link(api.SplitWorkspaceID(who.Token)); l.Code != "" && (l.Member == "" || v.RoleIn(l.Project, l.Member).Includes(api.RoleMember)) {
			o.link = l
		}
	} else if p, ok := v.Person(who.Person); ok {
		// An account follows its member's role within seconds. The role counts at once.
		o.member = func(project, person string) bool {
			return person == p.ID && v.RoleIn(project, person).Includes(api.RoleMember)
		}
		if p.MailVerified {
			o.mail = p.Mail
		}
	}
	return o
}

// owns reports whether an account of a reservation is the caller's own.
func (o accountOwner) owns(r *model.Reservation, u api.User) bool {
	switch {
	case o.link.Course != "":
		return o.link.Course == r.Course() && o.link.Holder == fsm.HolderOf(u)
	case u.Member != "":
		return o.member != nil && o.member(r.Project, u.Member)
	}
	return o.mail != "" && model.SameAddress(o.mail, u.Person.Mail)
}

// checkNotSuspended refuses the people of a suspended project's courses. The reason is the project's own matter.
func checkNotSuspended(v *fsm.View, project string) error {
	if p, _ := v.Project(project); p.Suspended != "" {
		return newProblem(http.StatusForbidden, api.CodeForbidden, "project "+project+" is suspended, and its clusters cannot be used in a browser now", "ask whoever invited you")
	}
	return nil
}
