package webui_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"vcn/daemon/control/controltest"
)

// TestPagesSuitEverybody looks at every page light, dark and narrow, with axe-core.
func TestPagesSuitEverybody(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 2))
	s.Settle()
	b := s.browser(s.Operator)
	b.Go("/clusters")
	b.Do(chromedp.WaitReady("#clusters .card"))
	b.EveryLook("clusters")
	b.Go("/hosts")
	b.EveryLook("hosts")
	b.Go("/events")
	b.EveryLook("events")
	b.Go("/audit")
	b.EveryLook("audit")
	b.Go("/login")
	b.EveryLook("login")
}

// TestClustersAppearWithoutLoadingThePageAgain holds back the script that follows events: a page
// must not start without it.
func TestClustersAppearWithoutLoadingThePageAgain(t *testing.T) {
	s := newStage(t, controltest.Options{})
	pages := s.http.Config.Handler
	s.http.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/hx-sse.min.js") {
			time.Sleep(300 * time.Millisecond)
			r.URL.Path = "/assets/again/hx-sse.min.js" // of another version, which browsers do not keep
		}
		pages.ServeHTTP(w, r)
	})
	b := s.browser(s.Operator)
	b.Go("/clusters")
	s.reserve(controltest.Spec("render", 2))
	b.Until("document.querySelector('#clusters .card')")
}
