package httpapi_test

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// clientAddress is that of all requests of httptest.
const clientAddress = "192.0.2.1"

func (w *world) keepTrail() {
	trail := w.rig.Trail()
	for _, h := range w.hosts {
		h.server.SetAudit(trail)
	}
}

func (w *world) audit(token, query string) []api.AuditEntry {
	w.t.Helper()
	return decode[api.AuditList](w.t, w.ask(controltest.HostID(0), token, "GET", api.PathAudit+"?"+query, nil), 200).Items
}

// The calls go through a host that does not lead. They share a site, so some find their object gone and
// are refused. That needs an entry, too.
func TestEveryRouteThatActsLeavesAnEntry_NoRace(t *testing.T) {
	s := newSite(t)
	s.keepTrail()
	reads := []string{"GET /v1/snapshot", "GET /v1/reservations/{id}/nodes/{node}/console", "GET /v1/reservations/{id}/nodes/{node}/terminal", "GET /v1/reservations/{id}/ssh",
		"GET /v1/reservations/{id}/accounts/{account}/shell", "GET /v1/reservations/{id}/accounts/{account}/files", "GET /v1/reservations/{id}/accounts/{account}/files/content",
		"GET /v1/reservations/{id}/accounts/{account}/files/archive", "GET /v1/reservations/{id}/accounts/{account}/files/collection"}
	acts := slices.DeleteFunc(slices.Sorted(maps.Keys(calls)), func(route string) bool { return route[0] == '/' || strings.HasPrefix(route, "GET ") })
	slices.Reverse(acts) // what deletes comes last
	const logout = "DELETE /v1/me/session"
	acts = append(slices.DeleteFunc(acts, func(route string) bool { return route == logout }), logout)
	for _, route := range append(reads, acts...) {
		method, _, _ := strings.Cut(route, " ")
		for _, c := range calls[route] {
			onlyAsks := strings.Contains(c.path, "dryRun") || c.status == 426 || route == "POST /v1/offers" || route == "POST /v1/roll-checks"
			if onlyAsks || slices.Contains(c.by, "none") {
				continue
			}
			before := s.audit(s.rig.Operator, "limit=1")
			a := s.send(c.by[0], method, c, s.own.byID)
			path, _, _ := strings.Cut(s.own.byID.fill(c.path), "?")
			got := s.audit(s.rig.Operator, "limit=1")
			if len(got) == 0 || len(before) > 0 && got[0].ID == before[0].ID {
				t.Errorf("%s %s (%d) has no entry", method, path, a.status)
				continue
			}
			e, refused := got[0], a.status >= 400 && a.status != seatTaken
			if e.Token == "" || e.Who == "" || e.Who == "project " || e.From != clientAddress || e.Request != method+" "+path || e.What == "" || (e.Refusal != nil) != refused {
				t.Errorf("%s %s (%d) has the entry %+v", method, path, a.status, e)
			}
		}
	}
}

func TestAnEntrySaysWhoChangedWhatAndHoldsNoSecret(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	w.keepTrail()
	token := w.token(api.TokenProject, "studio")
	as := func(method, path string, body any) answer {
		return w.ask(controltest.HostID(1), token.Secret, method, path, body)
	}
	spec := controltest.Spec("lab", 2)
	spec.Notify = &api.Notify{Webhook: "https://chat.example/hooks/sesame"}
	lab := decode[api.Reservation](t, as("POST", api.PathReservations, spec), 201)
	w.rig.Settle()
	decode[api.Reservation](t, as("PATCH", api.PathReservations+"/lab", `{"workers":{"compute":3}}`), 200)
	e := w.audit(w.rig.Operator, "limit=1")[0]
	if e.Token != token.ID || e.Project != "studio" || e.What != "reservation change" || e.Object != "lab" || e.Index == 0 ||
		!slices.Contains(e.Changes[0].Fields, api.AuditField{Name: "spec.workers[compute].count", Before: "2", After: "3"}) {
		t.Errorf("the change has the entry %+v", e)
	}
	code := decode[api.List[api.KeyCode]](t, as("POST", api.PathReservations+"/lab/codes", `{"accounts":[{"name":"ben"}]}`), 201).Items[0].Code
	feed := w.feed("studio")
	as("DELETE", api.PathReservations+"/"+token.Secret, nil)
	w.ask(controltest.HostID(1), "", "GET", feed.URL+"0", nil)

	v := w.rig.FSM.View()
	row, _ := v.Reservation(lab.ID)
	secrets := [][]byte{[]byte("sesame"), row.Codes[0].Hash}
	for _, text := range []string{token.Secret, code, keyOf(feed)} {
		secrets = append(secrets, []byte(must[api.TokenText](t)(api.ParseToken(text)).Secret[:32]), api.HashToken(text))
	}
	for _, vol := range v.Volumes("") {
		secrets = append(secrets, []byte(vol.Secret))
	}
	secrets = slices.AppendSeq(secrets, maps.Values(row.Secrets))
	as("DELETE", api.PathReservations+"/lab", nil)
	all := string(w.op("GET", api.PathAudit, nil).body)
	for _, secret := range secrets {
		secret = secret[max(0, len(secret)/2-9):min(len(secret), len(secret)/2+9)] // values are clipped
		for _, form := range []string{string(secret), fmt.Sprintf("%x", secret), strings.Trim(fmt.Sprint(secret), "[]"), base64.RawStdEncoding.EncodeToString(secret)} {
			if strings.Contains(all, form) {
				t.Errorf("the trail has the secret %q", form)
			}
		}
	}
	if !strings.Contains(all, "https://chat.example/…") || !strings.Contains(all, `"after":"(hidden)"`) {
		t.Errorf("the trail does not say that secrets were set: %s", all)
	}
}

func TestManagersSeeOnlyTheirProjectsEntries(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.keepTrail()
	manager := decode[api.Token](t, w.op("POST", api.PathTokens, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleManager}), 201)
	rival := w.token(api.TokenProject, "rival")
	lab := w.reserve(controltest.Spec("lab", 1))
	w.op("POST", api.PathHosts+"/h1/cordon", `{"reason":"fan"}`)
	w.ask(controltest.HostID(0), rival.Secret, "DELETE", api.PathReservations+"/"+lab.ID+"?project=studio", nil)
	w.op("PATCH", api.PathReservations+"/lab", `{"extend":"never"}`)
	var got []string
	for _, e := range w.audit(manager.Secret, "") {
		got = append(got, fmt.Sprint(e.Project, ": ", e.What, " ", e.Refusal != nil))
	}
	if want := []string{"studio: change reservation true", "studio: reservation book false", "studio: token create false"}; !slices.Equal(got, want) {
		t.Errorf("the manager sees %q, want %q", got, want)
	}
	if a := w.ask(controltest.HostID(0), manager.Secret, "GET", api.PathAudit+"?project=rival", nil); a.status != 403 {
		t.Errorf("another project's trail: %d, want 403", a.status)
	}
	if got := w.audit(w.rig.Operator, "refused=true&who="+rival.ID); len(got) != 1 || got[0].Project != "rival" || got[0].Refusal.Status != 404 {
		t.Errorf("the rival's try is %+v", got)
	}
}

func TestAFollowedConsoleGetsOneEntry(t *testing.T) {
	s := newSite(t)
	s.keepTrail()
	for _, query := range []string{"?after=1", "?after=2", "?after=3", ""} {
		s.op("GET", api.PathReservations+"/studio-lab/nodes/compute-0/console"+query, nil)
	}
	if got := s.audit(s.rig.Operator, "project=studio"); len(got) != 2 || got[0].What != "node console" || got[0].Object != "studio-lab" {
		t.Errorf("want one entry for following and one for reading anew: %+v", got)
	}
}

func TestRefusalsWriteNothingToTheLog(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.keepTrail()
	w.unchanged(func() { w.ask(controltest.HostID(0), "wrong", "GET", api.PathStatus, nil) })
	if got := w.audit(w.rig.Operator, "who="+clientAddress); len(got) != 1 || got[0].Who != "unknown" || got[0].Refusal.Status != 401 {
		t.Errorf("the stranger's entries are %+v", got)
	}
}
