package httpapi_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// invite returns the code of a new link to the project studio.
func (w *world) invite(name string) api.InvitationCode {
	made := decode[api.Invitation](w.t, w.op("POST", api.PathProjects+"/studio/invitations", api.InvitationRequest{Name: name}), 201)
	_, code, _ := strings.Cut(made.Path, "code=")
	return api.InvitationCode{Code: code}
}

func (w *world) person(who string) api.PersonDetail {
	w.t.Helper()
	return decode[api.PersonDetail](w.t, w.op("GET", api.PathPeople+"/"+who, nil), 200)
}

func TestARefusedLinkOrSessionIsItsPersonsAndWritesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		w.keepTrail()
		w.rule("studio", "")
		anybody, used, late := w.asks(""), w.invite("ana@example.org"), w.invite("ben@example.org")
		anybody("POST", api.PathLogin+"/invitation/accept", used, "", 201, "")
		cem := w.asks(w.logIn("cem"))
		time.Sleep(8 * 24 * time.Hour)
		w.unchanged(func() {
			anybody("POST", api.PathLogin+"/invitation", used, "", 409, "was used")
			anybody("POST", api.PathLogin+"/invitation/accept", late, "", 409, "has ended")
			anybody("POST", api.PathLogin+"/invitation", api.InvitationCode{Code: "guessed"}, "", 409, "")
			cem("GET", api.PathMe, nil, "", 401, "this login has ended")
		})
		for who, state := range map[string]api.InvitationState{"ana@example.org": api.InvitationUsed, "ben@example.org": api.InvitationExpired} {
			p := w.person(who)
			if len(p.Invited) != 1 || p.Invited[0].State != state || len(p.Refusals) != 1 || !p.Refusals[0].Login || p.Refusals[0].Project != "studio" {
				t.Errorf("%s has the invitations %+v and the refusals %+v", who, p.Invited, p.Refusals)
			}
		}
		if got := w.person("cem").Refusals; len(got) != 1 || got[0].Status != http.StatusUnauthorized {
			t.Errorf("an expired session has the refusals %+v", got)
		}
		if got := w.audit(w.rig.Operator, "who=unknown"); len(got) != 1 {
			t.Errorf("want only the guessed link as unknown: %+v", got)
		}
	})
}

func TestASessionWithAWrongSecretNamesNobody(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	w.keepTrail()
	token := must[api.TokenText](t)(api.ParseToken(w.logIn("ana")))
	token.Secret = strings.Repeat("0", len(token.Secret))
	w.asks(token.String())("GET", api.PathMe, nil, "", 401, "")
	if p := w.person("ana"); len(p.Refusals) != 0 || !p.Logins[0].LastUse.IsZero() {
		t.Errorf("ana has the refusals %+v and the logins %+v", p.Refusals, p.Logins)
	}
}

// vouching is a provider that names one person at each login.
type vouching fsm.Claims

func (vouching) Begin(context.Context, api.ProviderRequest) (string, error) { return issuer, nil }

func (v vouching) Finish(context.Context, api.ProviderRequest) (fsm.Claims, error) {
	return fsm.Claims(v), nil
}

func TestTheLoginOfARemovedPersonIsTheirsAndWritesNothing(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	w.keepTrail()
	for _, h := range w.hosts {
		h.server.SetProvider(vouching{Issuer: issuer, Subject: "ana"})
	}
	w.logIn("ana")
	decode[api.PersonRemoval](t, w.op("POST", api.PathPeople+"/ana/remove", nil), 200)
	before := w.rig.Applier.Index()
	w.asks("")("POST", api.PathLogin+"/provider/finish", providerStep, "", 403, "has removed you")
	if got := w.person("ana").Refusals; len(got) != 1 || !strings.Contains(got[0].Detail, "has removed you") || w.rig.Applier.Index() != before {
		t.Errorf("ana has the refusals %+v, and the log %d more entries", got, w.rig.Applier.Index()-before)
	}
}

func TestARequestIsTheLastUseOfItsSessionAndOnlyOthersSeeRefusals(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	w.keepTrail()
	ana := w.logIn("ana")
	w.unchanged(func() { w.asks(ana)("GET", api.PathHosts, nil, "", 403, "") })
	if p := w.person("ana"); time.Since(p.Logins[0].LastUse) > time.Minute || len(p.Refusals) != 1 || p.Refusals[0].Login {
		t.Errorf("ana has the logins %+v and the refusals %+v", p.Logins, p.Refusals)
	}
	if own := decode[api.PersonDetail](t, w.ask(controltest.HostID(0), ana, "GET", api.PathPeople+"/self", nil), 200); len(own.Refusals) != 0 {
		t.Errorf("ana reads of the audit trail: %+v", own.Refusals)
	}
}
