package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// sessionControl records the use of sessions, and ends them.
type sessionControl interface {
	NoteSessionUse(id string)
	LogOut(ctx context.Context, person, session string) error
}

func (s loginRoutes) registerMe() {
	device := api.PathMe + "/devices/{code}"
	add(s, operation("getMe", http.MethodGet, api.PathMe, "The person who is logged in", "With projects, roles and profile.", 200, caller.BePerson),
		func(ctx context.Context, _ *nothing) (*oneOf[api.Me], error) { return answerOf(s, s.me(ctx), nil) })
	addJSON(s, repeats(always, operation("setProfile", http.MethodPut, api.PathMe+"/profile", "Replace one's account name and ssh keys",
		"409: somebody else has the account name.", 200, caller.BePerson)),
		func(ctx context.Context, p api.Profile) (api.Me, error) {
			err := s.control.SetProfile(ctx, callerOf(ctx), p)
			return s.me(ctx), err
		})
	add(s, repeats(always, operation("logOut", http.MethodDelete, api.PathMe+"/session", "End the session that asks", "", 204, caller.BePerson)), s.logOut)
	add(s, operation("getDevice", http.MethodGet, device, "The program that waits for its login with a code",
		"The answer waits some seconds for the program's next request.", 200, caller.BePerson, http.StatusNotFound),
		func(ctx context.Context, in *deviceIn) (*oneOf[api.Device], error) {
			d, err := s.control.Device(ctx, in.Code)
			return answerOf(s, d, err)
		})
	add(s, repeats(never, operation("confirmDevice", http.MethodPost, device, "Log a program in as oneself",
		"Its session lasts as long as the one that asks.", 200, caller.BePerson, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *deviceIn) (*oneOf[api.Device], error) {
			d, err := s.control.ConfirmDevice(ctx, callerOf(ctx), in.Code)
			return answerOf(s, d, err)
		})
	addJSON(s, repeats(never, operation("joinProject", http.MethodPost, api.PathMe+"/projects", "Become a member by the link of an invitation",
		"For sites with a provider. It works once.", 200, caller.BePerson)),
		func(ctx context.Context, link api.InvitationCode) (api.Me, error) {
			err := s.control.JoinProject(ctx, callerOf(ctx), link.Code)
			return s.me(ctx), err
		})
	add(s, repeats(always, operation("leaveProject", http.MethodDelete, api.PathMe+"/projects/{name}", "Leave a project",
		"It does what the removal of a member does. 409: only a rule for a group gives the role, or the caller is the last manager.", 200, caller.BePerson, http.StatusNotFound, http.StatusConflict)), s.leaveProject)
}

func (s loginRoutes) leaveProject(ctx context.Context, in *ProjectIn) (*oneOf[api.Me], error) {
	who := callerOf(ctx)
	if s.cfg.State.View().RoleIn(in.Name, who.Person) == "" {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "you are not in project "+in.Name, "").Advise(wording.See("whoami", "lists yours"))
	}
	_, err := s.control.RemoveMember(ctx, who, in.Name, who.Person, "")
	return answerOf(s, s.me(ctx), err)
}

type deviceIn struct {
	Code string `path:"code" maxLength:"100" doc:"as vcnctl login shows it"`
}

type logOutIn struct {
	All bool `query:"all" doc:"end all sessions of the person"`
}

func (s loginRoutes) logOut(ctx context.Context, in *logOutIn) (*struct{}, error) {
	who := callerOf(ctx)
	if in.All {
		return nil, s.control.LogOut(ctx, who.Person, "")
	}
	return nil, s.control.LogOut(ctx, who.Person, who.Token)
}

func (s loginRoutes) me(ctx context.Context) api.Me {
	v, who := s.cfg.State.View(), callerOf(ctx)
	p, _ := v.Person(who.Person)
	me := api.Me{ID: p.ID, Issuer: p.Issuer, Subject: p.Subject, Name: p.Shown(), Mail: p.Mail, Groups: p.Groups, GroupsUntil: p.GroupsUntil, Operator: p.Operator,
		CanOwnHomes: true,
		Projects:    present.Memberships(v, p.ID), Profile: api.Profile{Account: p.Account, Keys: p.Keys}, Session: showSession(v, who.Token)}
	me.Helpdesk = s.isHelpdesk(v, p.ID)
	if len(me.Projects) == 0 && !me.Operator && !me.Helpdesk {
		me.Advice = fmt.Sprintf("You are in no project yet. Ask %s to add you, and tell them your subject: %s",
			cmp.Or(s.cfg.Login.Contact, "the manager of a project or the operator"), p.Subject)
	}
	me.Warning, me.WarningParts = lapseWarning(v, who).Fields()
	contact := cmp.Or(s.cfg.Login.Contact, "the operator")
	if p.Issuer != api.IssuerInvited && !p.MailVerified {
		me.Notes = append(me.Notes, "The identity provider has not confirmed a mail address of yours, so vcn cannot find your accounts on class lists. Use your personal link, or tell "+contact+".")
	}
	if p.GroupsWithheld {
		me.Notes = append(me.Notes, "The identity provider has not sent your groups, because they are too many. So they give you no role. Tell "+contact+".")
	}
	return me
}

// showSession shows a session as the token that is most like it.
func showSession(v *fsm.View, id string) api.Token {
	s, _ := v.Session(id)
	b := sessionBearer(v, s)
	t := api.Token{ID: s.ID, Kind: b.Kind, Project: b.Project, Person: s.Person, Note: s.Client, Created: s.Created, Expires: s.Expires}
	if b.Project != "" {
		t.Role = v.RoleIn(b.Project, s.Person)
	}
	return t
}

// authenticateSession finds out whose session this is.
func authenticateSession(v *fsm.View, id, text string, now time.Time) (bearer, *api.Problem) {
	s, ok := v.Session(id)
	if !sameHash(s.Hash, text) || !ok || !now.Before(s.Expires) {
		return bearer{}, newProblem(http.StatusUnauthorized, api.CodeUnauthorized, "this login has ended", "").Advise(wording.Run("log in again", "login"))
	}
	return sessionBearer(v, s), nil
}

// sessionBearer returns a person with the roles that they have now.
func sessionBearer(v *fsm.View, s model.Session) bearer {
	p, _ := v.Person(s.Person)
	b := bearer{TokenID: s.ID, Kind: api.TokenProject, Person: p.ID, Note: p.Subject, Roles: present.Memberships(v, p.ID)}
	if p.Issuer != api.IssuerInvited && p.Shown() != p.Subject { // people choose their names, and two may have the same
		b.Note = fmt.Sprintf("%.60s (%s)", p.Shown(), p.Subject)
	}
	for _, m := range b.Roles {
		b.noteSuspension(v, m.Project)
	}
	if p.Operator {
		b.Kind = api.TokenOperator
	} else if len(b.Roles) == 1 {
		b.Project = b.Roles[0].Project
	} else if v.RoleIn(p.Default, p.ID) != "" {
		b.Project = p.Default
	}
	return b
}
