package audit_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// The request of a login has no token, so its origin names nobody.
func TestALoginIsTheDeedOfThePersonWhoLogsIn(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	trail, ana := r.Trail(), fsm.PersonID("https://id.example", "7")
	entry, err := fsm.Encode(fsm.SessionBegin{
		Claims:  &fsm.Claims{Issuer: "https://id.example", Subject: "7", Name: "Ana"},
		Session: model.Session{ID: api.SessionPrefix + "1", Person: ana, Hash: api.HashToken("t"), Expires: time.Now().Add(time.Hour)},
	}, time.Now())
	if err == nil {
		entry, err = fsm.WithOrigin(entry, caller.Origin{From: "192.0.2.7", Request: "POST /v1/login/provider/finish"})
	}
	if err == nil {
		_, _, err = r.Applier.Apply(t.Context(), entry)
	}
	if err != nil {
		t.Fatal(err)
	}
	list, err := trail.Read(api.AuditQuery{Who: ana}, func(string) bool { return true })
	if err != nil || len(list.Items) != 1 {
		t.Fatalf("Ana's entries are %+v, %v", list, err)
	}
	if e := list.Items[0]; e.Who != "Ana" || e.From != "192.0.2.7" || e.Project != "" || !slices.Contains(e.Lines(), "  hash: (hidden)") {
		t.Errorf("the entry is %+v", e)
	}
}
