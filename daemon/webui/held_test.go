package webui_test

import (
	"net/url"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestProjectPageShowsWhatIsHeldOfTheQuota(t *testing.T) {
	s := newStage(t, controltest.Options{})
	if _, err := s.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, controltest.Spec("lab", 3)); err != nil {
		t.Fatal(err)
	}
	v := s.visitor(s.Operator)
	v.get("/projects/studio").wants(t, `"Most booked">4<`, "2 GiB")
	v.post("/projects/studio/limits", url.Values{"cores": {"8"}}).wants(t, `<progress max="8" value="4"`, "4 of 8")
	v.post("/projects/studio/limits", url.Values{"cores": {"2"}}).wants(t, "over its quota", "it holds 4 cores, and the quota is 2 cores")
}
