package control_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// postOffice takes a second for each mail. It refuses the address "unknown", and is never ready for "away".
type postOffice struct {
	mu   sync.Mutex
	sent map[string][]string // the links that each address has got
}

func (p *postOffice) send(ctx context.Context, m control.LinkMail) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Second):
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch m.To {
	case "unknown@example.org":
		return fmt.Errorf("no such user: %w", control.ErrUntellable)
	case "odd@example.org":
		return control.ErrMailAddress
	case "away@example.org":
		return errors.New("try again")
	}
	p.sent[m.To] = append(p.sent[m.To], m.URL)
	return nil
}

// linkedClass books a cluster for next week, whose people have links and addresses.
func linkedClass(t *testing.T, r *controltest.Rig, names ...string) string {
	spec := controltest.Spec("class", 1)
	spec.Slot.Start = time.Now().Add(7 * 24 * time.Hour).UTC().Format(time.RFC3339)
	for _, name := range names {
		spec.Users = append(spec.Users, api.User{Name: name, Link: true, Person: api.Identity{Mail: name + "@example.org"}})
	}
	made, err := r.Control.Reserve(t.Context(), caller.Caller{Name: "op"}, spec)
	if err != nil {
		t.Fatal(err)
	}
	return made.ID
}

func TestEachLinkIsMailedOnceThroughAChangeOfLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		post := &postOffice{sent: map[string][]string{}}
		r := controltest.New(t, controltest.Options{MailLink: post.send})
		id := linkedClass(t, r, "anna", "away", "ben", "cleo", "unknown")
		term := func(req api.LinksRequest, lasts time.Duration, want string) {
			t.Helper()
			if err := r.Control.MakeLinks(t.Context(), caller.Caller{}, id, req); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), lasts)
			defer cancel()
			r.Control.RunLeader(ctx)
			var got []string
			for _, l := range r.Control.Links(id).Items {
				got = append(got, fmt.Sprintf("%s:%s:%d", l.Account, l.State, len(post.sent[l.Person.Mail])))
				if all := post.sent[l.Person.Mail]; len(all) > 0 && all[0] != "https://vcn.example.org"+l.Path || l.State == api.LinkMailFailed && l.Message == "" {
					t.Errorf("%+v has got %v", l, all)
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("got  %s\nwant %s", strings.Join(got, " "), want)
			}
		}
		all := api.LinksRequest{Mail: true}
		term(all, 3500*time.Millisecond, "alice:made:0 anna:mailed:1 away:mailing:0 ben:mailed:1 cleo:mailing:0 unknown:mailing:0")
		term(all, 2*time.Hour, "alice:made:0 anna:mailed:1 away:mailFailed:0 ben:mailed:1 cleo:mailed:1 unknown:mailFailed:0")
		term(api.LinksRequest{Mail: true, Accounts: []string{"ben"}}, time.Minute, "alice:made:0 anna:mailed:1 away:mailFailed:0 ben:mailed:2 cleo:mailed:1 unknown:mailFailed:0")
	})
}

func TestASiteWithoutMailSaysSoAndMakesNothing(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := linkedClass(t, r, "anna")
	err := r.Control.MakeLinks(t.Context(), caller.Caller{}, id, api.LinksRequest{Mail: true})
	if links := r.Control.Links(id); err == nil || !strings.Contains(err.Error(), "cannot mail") || links.Mails || links.Items[1].State != api.LinkNone {
		t.Errorf("got %v and %+v", err, links)
	}
}

func TestEachPersonWithALinkHasTheAccountOnTheOwnCluster(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Users, spec.Each = nil, []api.User{{Name: "anna", Link: true}, {Name: "ben", Link: true}}
	_, series, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Name: "op"}, spec, false, false)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Control.Links(series.ID).Items; len(got) != 2 || got[0].Dates != 1 || got[1].Dates != 1 {
		t.Errorf("the course has %+v", got)
	}
}

func TestAMemberWithoutAKeyGetsAnAccount(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	r.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
	r.Apply2(fsm.ProfileSet{Person: r.Member("studio", "ann", api.RoleMember), Account: "ann"})
	for name, edit := range map[string]func(*api.Spec){
		"all":   func(s *api.Spec) { s.AllMembers = true },
		"named": func(s *api.Spec) { s.Users = append(s.Users, api.User{Name: "ann"}) },
	} {
		spec := controltest.Spec(name, 1)
		edit(&spec)
		if made, err := r.Control.Reserve(t.Context(), caller.Caller{Name: "op"}, spec); err != nil || !made.HasAccount("ann") {
			t.Errorf("%s: %v, or ann has no account", name, err)
		}
	}
}

func TestAnAddressThatVcnRefusesIsNotBlamedOnTheMailSystem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{MailLink: new(postOffice).send})
		id := linkedClass(t, r, "odd")
		if err := r.Control.MakeLinks(t.Context(), caller.Caller{}, id, api.LinksRequest{Mail: true}); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		r.Control.RunLeader(ctx)
		if l := r.Control.Links(id).Items[1]; l.State != api.LinkMailFailed || !strings.Contains(l.Message, "before the @ only ASCII") {
			t.Errorf("the link is %s: %s", l.State, l.Message)
		}
	})
}
