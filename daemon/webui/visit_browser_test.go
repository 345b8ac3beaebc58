//go:build browser

package webui_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/test/browser"
)

func TestFiveClicksLeadFromAnInvitationToANotebook(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.changeHost(1, twoGPUs)
	// The stage has no Jupyter. The way ends where the browser is sent to it.
	pages, sent := s.http.Config.Handler, make(chan string, 1)
	s.http.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/apps/jupyter") {
			pages.ServeHTTP(w, r)
			return
		}
		answer := httptest.NewRecorder()
		pages.ServeHTTP(answer, r)
		sent <- answer.Header().Get("Location")
		fmt.Fprint(w, "<html><p id=jupyter>")
	})
	b, clicks := browser.Open(t, s.http.URL+s.invitation(api.RoleMember)), 1 // the link in the mail
	await := func(selector string) {
		b.Until(fmt.Sprintf("document.readyState === 'complete' && document.querySelector(%q)", selector))
	}
	click := func(selector, next string) {
		await(selector)
		b.JS(fmt.Sprintf("{ const e = document.querySelector(%q); e.removeAttribute('target'); e.click() }", selector))
		clicks++
		await(next)
	}
	click("#accept", "#overview")
	b.Must("!/ssh|fingerprint/.test(document.body.innerText)", "the first page speaks of keys")
	s.busyProject()
	await("#others-running .item a")
	b.Must(`document.querySelector("#blueprint-r")`, "an event has taken the catalogue away")
	b.EveryLook("overview")
	click("#blueprint-notebook", "#answer .good")
	b.EveryLook("reserve-notebook")
	click("#book", "#cluster")
	s.Settle()
	click("#open-jupyter", "#jupyter")
	if to := <-sent; clicks > 5 || !strings.HasPrefix(to, "https://jupyter-") {
		t.Errorf("%d clicks lead to %q", clicks, to)
	}
}

func TestTheOperatorsOverviewSuitsEverybody(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.invitation(api.RoleManager)
	s.changeHost(1, twoGPUs)
	s.busyProject()
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "physics"}})
	for day, workers := range []int{12, 30, 45, 20} {
		spec := controltest.Spec(fmt.Sprint("run-", day), workers)
		spec.Project, spec.Slot = "physics", api.Slot{Start: time.Now().AddDate(0, 0, day+1).UTC().Format(time.RFC3339), For: "10h"}
		s.reserve(spec)
	}
	b := s.browser(s.Operator)
	for _, page := range []string{"overview", "policy", "feed"} {
		b.Go("/" + page)
		b.EveryLook("operator-" + page)
	}
}
