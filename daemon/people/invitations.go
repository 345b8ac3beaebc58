package people

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"
	"unicode"

	"vcn/api"
	names "vcn/api/people"
	"vcn/api/wording"
	"vcn/daemon/refusal"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// invitationLife is how long a link waits to be used.
const invitationLife = 7 * 24 * time.Hour

// Invite makes a link to a project. Its code is only in the answer. provider says whether the site has one.
func (svc *Service) Invite(ctx context.Context, who caller.Caller, project string, req api.InvitationRequest, provider bool) (api.Invitation, error) {
	typed := req.Name
	req.Name = inviteeName(typed)
	if errs := req.Validate(); len(errs) > 0 {
		if errs[0].Field == "name" {
			errs[0].Value, errs[0].Want = typed, "a name or a mail address of at most 64 characters, such as Ana Lind or ana@example.org"
		}
		return api.Invitation{}, api.Invalid("", errs)
	}
	code := rand.Text()
	i := model.Invitation{Project: project, Name: req.Name, Again: req.Again, Provider: provider && !req.Again, Hash: api.HashToken(code),
		Operator: who.May(caller.ManageMembers, caller.Site), By: who.Name, Expires: svc.leader.Now().Add(invitationLife).Truncate(time.Second)}
	i.Maker, i.Shown = PersonBehind(svc.leader.View(), who), strings.Join(strings.FieldsFunc(typed, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	i.Author = AuthorBehind(svc.leader.View(), who)
	if !req.Again {
		i.Role = cmp.Or(req.Role, api.RoleMember)
	}
	switch err := svc.leader.Apply(ctx, fsm.InvitationSet{Invitation: i}); {
	case errors.Is(err, fsm.ErrNotFound):
		return api.Invitation{}, refusal.Advise(api.CodeNotFound, "project "+project+" was not created", wording.Run("an operator creates it", "project create "+project))
	case errors.Is(err, fsm.ErrHasRoles):
		return api.Invitation{}, refusal.Advise(api.CodeConflict, "somebody has come to project "+project+" by the name "+req.Name+" already",
			wording.Do("choose another name for another person"), wording.Flag("", "to let the same person in again, give them a new link", "(add --again)"))
	case errors.Is(err, fsm.ErrNoRole):
		return api.Invitation{}, refusal.Advise(api.CodeNotFound, "no member has come to project "+project+" by the name "+req.Name, wording.Flag("", "invite them as a new member", "(leave out --again)"))
	case errors.Is(err, fsm.ErrElsewhere):
		return api.Invitation{}, refusal.New(api.CodeConflict, req.Name+" has a role in another project, which a link would open as well", "ask an operator for the link")
	case errors.Is(err, fsm.ErrTooLarge):
		return api.Invitation{}, refusal.Advise(api.CodeConflict, refusal.Reason(err), wording.Run("end some", "member invite --revoke NAME"))
	case err != nil:
		return api.Invitation{}, svc.leader.Problem(err)
	}
	out := showInvitation(i)
	out.Path = api.PageInvitation + "?code=" + code
	return out, nil
}

// inviteeName spells a name as subjects have it, so that capitals, accents and spaces make no other person.
func inviteeName(typed string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(names.Spell(typed), ",", " ")), "-")
}

func showInvitation(i model.Invitation) api.Invitation {
	return api.Invitation{Project: i.Project, Name: i.Name, Shown: i.Shown, Role: i.Role, Again: i.Again, Provider: i.Provider, By: i.By, Expires: i.Expires}
}

// Invitations returns the links to a project that can be used.
func (svc *Service) Invitations(project string) []api.Invitation {
	var out []api.Invitation
	for _, i := range svc.leader.View().Invitations(project) {
		if i.Expires.After(svc.leader.Now()) {
			out = append(out, showInvitation(i))
		}
	}
	return out
}

// RevokeInvitation ends the link for a name.
func (svc *Service) RevokeInvitation(ctx context.Context, who caller.Caller, project, name string) error {
	err := svc.leader.Apply(ctx, fsm.InvitationSet{Invitation: model.Invitation{Project: project, Name: inviteeName(name), By: who.Name}, Revoke: true})
	if errors.Is(err, fsm.ErrNotFound) {
		return refusal.Advise(api.CodeNotFound, "project "+project+" has no unused link for "+name, wording.See("member invitations", "lists those there are"))
	}
	return err
}

// Invitation returns what the link with a code is for.
func (svc *Service) Invitation(code string) (api.Invitation, error) {
	i, ok := svc.leader.View().InvitationByHash(api.HashToken(code))
	if !ok || !i.Expires.After(svc.leader.Now()) {
		return api.Invitation{}, linkIsVoid()
	}
	// Subjects and the notes of tokens mean nothing to the invited person.
	i.By = "a manager of the project"
	if maker, ok := svc.leader.View().Person(i.Maker); ok {
		i.By = maker.Shown()
	} else if i.Operator {
		i.By = "an operator of this site"
	}
	return showInvitation(i), nil
}

func linkIsVoid() error {
	return refusal.New(api.CodeExpired, "this link was used, or it has ended", "ask whoever invited you for a new one")
}

// LogInInvited logs the holder of a link in. It returns the token's text.
func (svc *Service) LogInInvited(ctx context.Context, code string, life time.Duration) (string, error) {
	text, s, err := svc.session(newSessionSecret(), false)
	if err != nil {
		return "", err
	}
	s.Expires = svc.leader.Now().Add(life)
	i, _ := svc.leader.View().InvitationByHash(api.HashToken(code)) // the state refuses an unknown one
	account := svc.freeAccount(fsm.PersonID(api.IssuerInvited, i.Subject()), i.Name, "")
	return text, svc.accept(ctx, fsm.InvitationAccept{Hash: api.HashToken(code), Session: &s, Account: account})
}

// JoinProject makes the person who asks a member, by a link.
func (svc *Service) JoinProject(ctx context.Context, who caller.Caller, code string) error {
	return svc.accept(ctx, fsm.InvitationAccept{Hash: api.HashToken(code), Person: who.Person})
}

// accept uses a link up, and words the refusals.
func (svc *Service) accept(ctx context.Context, cmd fsm.InvitationAccept) error {
	err := svc.applyIfAccepted(ctx, cmd)
	switch {
	case errors.Is(err, fsm.ErrNotFound), errors.Is(err, fsm.ErrHasRoles), errors.Is(err, fsm.ErrNoRole):
		return linkIsVoid()
	case errors.Is(err, fsm.ErrElsewhere):
		return refusal.New(api.CodeConflict, fsm.ErrElsewhere.Error(), "ask an operator")
	case errors.Is(err, fsm.ErrInvalid):
		return refusal.New(api.CodeConflict, "this link is for another way to log in", "open it in a browser")
	}
	return svc.leader.Problem(err)
}
