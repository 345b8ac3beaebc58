package webui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAuditPageShowsWhatABrowserDidWithItsAddress(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.visitor("").post("/login", url.Values{"token": {"wrong"}})
	s.reserve(controltest.Spec("render", 2))
	op := s.visitor(s.Operator)
	op.get("/audit?project=studio").wants(t, "Reservation book", "render", "spec.workers[compute].count: 2", "--project studio")
	refusals := op.get("/audit?refused=on")
	if refusals.wants(t, "unknown", "127.0.0.1", "refused with 401"); strings.Contains(refusals.text, "Reservation book") {
		t.Error("the refusals have a booking among them")
	}
	op.get("/audit?from=March").wants(t, "a date, such as")
	if page := s.visitor(s.token("studio")).get("/audit"); page.status != http.StatusForbidden {
		t.Errorf("a member gets %d, want 403", page.status)
	}
}

func TestTheAuditTrailOfOneDayIsAFileWhoseTextStaysText(t *testing.T) {
	s := newStage(t, controltest.Options{})
	if _, err := s.api.Cordon(t.Context(), controltest.HostID(0), api.CordonRequest{Reason: "Lüfter;=HYPERLINK(1)"}); err != nil {
		t.Fatal(err)
	}
	today := time.Now().UTC().Format(time.DateOnly)
	filters := "?from=" + today + "&until=" + today
	op := s.visitor(s.Operator)
	op.get("/audit"+filters).wants(t, "Host cordon", `href="/audit.csv?from=`+today)
	file := op.get("/audit.csv" + filters)
	if !strings.HasPrefix(file.text, "\uFEFFtime_utc,") || !strings.Contains(file.text, "Lüfter;'=HYPERLINK(1)") {
		t.Errorf("the file is\n%s", file.text)
	}
}
