package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
)

type personRoutes group[personControl]

// personControl shows people, and removes them from the site.
type personControl interface {
	List() []api.Person
	Person(who caller.Caller, text string) (api.PersonDetail, error)
	RemovePerson(ctx context.Context, who caller.Caller, text string, dryRun bool) (api.PersonRemoval, error)
	AdmitPerson(ctx context.Context, who caller.Caller, text string) (api.Person, error)
}

// PersonIn names a person in a path.
type PersonIn struct {
	Who string `path:"who" maxLength:"255" doc:"id, subject, account name, mail address or name"`
}

type removePersonIn struct {
	PersonIn
	DryRun bool `query:"dryRun" doc:"say what would end and what would be left, and change nothing"`
}

func (s personRoutes) registerPeople() {
	const several = "409: several people have that name; reasons lists them."
	one := api.PathPeople + "/{who}"
	add(s, operation("listPeople", http.MethodGet, api.PathPeople, "The people of the site",
		"Everybody who has logged in, was added to a project, or was removed.", 200, caller.ReadPersons), s.listPeople)
	add(s, operation("getOwnPerson", http.MethodGet, api.PathPeople+"/self", "All that the person who is logged in has", "", 200, caller.BePerson),
		func(ctx context.Context, _ *nothing) (*oneOf[api.PersonDetail], error) {
			return s.getPerson(ctx, &PersonIn{callerOf(ctx).Person})
		})
	add(s, operation("getPerson", http.MethodGet, one, "A person with roles, logins, clusters, homes, accounts, tokens and last refusals",
		"It also finds somebody who has only an invitation. "+several,
		200, caller.ReadPersons, http.StatusNotFound, http.StatusConflict), s.getPerson)
	add(s, repeats(always, operation("removePerson", http.MethodPost, one+"/remove", "Take all access at the site from a person",
		"It ends roles, logins, accounts, links, and the tokens and invitations that the person made, and refuses further logins. It cancels the person's runs that have not begun, and deletes no data. "+
			"The answer says what is left. "+several+" Or no operator would be left.", 200, caller.ManagePeople, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *removePersonIn) (*oneOf[api.PersonRemoval], error) {
			removal, err := s.control.RemovePerson(ctx, callerOf(ctx), in.Who, in.DryRun)
			return answerOf(s, removal, err)
		})
	add(s, repeats(always, operation("admitPerson", http.MethodPost, one+"/admit", "Let a removed person log in again",
		"The next login brings the roles of the person's groups, and no others. "+several, 200, caller.ManagePeople, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *PersonIn) (*oneOf[api.Person], error) {
			p, err := s.control.AdmitPerson(ctx, callerOf(ctx), in.Who)
			return answerOf(s, p, err)
		})
}

func (s personRoutes) listPeople(context.Context, *nothing) (*listOf[api.Person], error) {
	v, people := s.cfg.State.View(), s.control.List()
	for i := range people {
		people[i].Helpdesk = s.isHelpdesk(v, people[i].ID)
	}
	return listAt(v.Index(), people), nil
}

func (s personRoutes) getPerson(ctx context.Context, in *PersonIn) (*oneOf[api.PersonDetail], error) {
	who := callerOf(ctx)
	p, err := s.control.Person(who, in.Who)
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	p.Helpdesk = s.isHelpdesk(v, p.ID)
	s.addHomeSpace(ctx, v, &p)
	if who.May(caller.ReadPersons, caller.Site) {
		p.Refusals = s.lastRefusals(p.ID)
	}
	return answerOf(s, p, nil)
}

// lapseWarning tells a caller that their roles, or the role on which their token rests, lapse soon. Otherwise it is empty.
func lapseWarning(v *fsm.View, who caller.Caller) api.Text {
	token, _ := v.TokenByID(who.Token)
	p, _ := v.Person(cmp.Or(who.Person, token.Maker))
	at, text := p.RolesUntil, "your roles, and your accounts in clusters, lapse at %s, unless you log in anew before"
	if who.Person == "" {
		at, text = v.Standing(token.Project, token.Maker).Lapses(), "this token ends at %s, unless the person who made it logs in before"
	}
	if at.IsZero() || time.Until(at) > api.LapseNotice {
		return nil
	}
	how := api.Text{{Kind: api.PartHint, Value: ": vcnctl login"}}
	if p.Issuer == api.IssuerInvited {
		how = api.Words(", by a new link from a manager")
	}
	return api.Textf(text+"%s", at.UTC(), how)
}
