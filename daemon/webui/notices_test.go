package webui_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestOwnerAloneSeesTheNoticeOfAChangeByAnother(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.token("studio")
	ana, id := s.colleague(t, "ana")
	ben, _ := s.colleague(t, "ben")
	s.Person("ana") // a login that gives her address
	owner := caller.Caller{Person: id, Name: "ana", Project: "studio", Grants: []caller.Grant{{Role: caller.Member, Project: "studio"}}}
	lab, err := s.Control.Reserve(t.Context(), owner, controltest.Spec("lab", 1))
	if err != nil {
		t.Fatal(err)
	}
	s.Settle()
	change := api.Change{Users: []api.User{{Name: "guest", Keys: []string{controltest.Key}, Admin: true}}}
	if _, err := s.Control.Change(t.Context(), caller.Caller{Name: "op", Grants: []caller.Grant{{Role: caller.Operator}}}, lab.ID, change, ""); err != nil {
		t.Fatal(err)
	}
	ana.get("/overview").wants(t, "Notices for me", "Now has sudo: guest")
	ben.get("/overview").lacks(t, "Notices for me")
	ben.get("/clusters/"+lab.ID).wants(t, "Mail goes to", "Dr ana")
}
