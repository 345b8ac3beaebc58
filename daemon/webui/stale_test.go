package webui_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func (s *stage) markStale(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if at := s.stateTime.Load(); at != nil {
			w.Header().Set(api.HeaderStale, "true")
			w.Header().Set(api.HeaderStateTime, at.Format(time.RFC3339))
		}
		next.ServeHTTP(w, r)
	})
}

func TestPagesSayHowOldAStaleStateIs(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	if strings.Contains(v.get("/clusters").text, "reaches no leader") {
		t.Error("a current page has the warning")
	}
	s.stateTime.Store(new(time.Now().Add(-41 * time.Minute)))
	v.get("/clusters").wants(t, "reaches no leader, and its state is 41m")
	v.get("/clusters/nosuch").wants(t, "reaches no leader")
	v.get("/live/hosts").wants(t, "event: stale")
}
