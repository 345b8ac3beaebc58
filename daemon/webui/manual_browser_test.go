//go:build browser && scenarios

package webui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"vcn/test/browser"
)

// usersQuestions has questions as people type them, and the pages that answer them.
var usersQuestions = map[string][]string{
	"cannot log in":                         {"howto/troubleshooting"},
	"job does not start":                    {"howto/troubleshooting", "howto/jobs"},
	"transfer large data":                   {"howto/files"},
	"my files are gone":                     {"howto/troubleshooting", "howto/files"},
	"how do I install a Python package?":    {"howto/jobs", "howto/software"},
	"I need more time for my cluster":       {"howto/change", "howto/connect"},
	"disk quota exceeded":                   {"howto/troubleshooting", "howto/files"},
	"add a student to my course":            {"howto/course", "tutorial/course"},
	"R":                                     {"howto/software"},
	"RStudio":                               {"howto/software"},
	"install an R package":                  {"howto/software"},
	"use a GPU":                             {"howto/gpus"},
	"restore a deleted file from a backup":  {"howto/backups"},
	"connect with VS Code":                  {"howto/connect", "howto/jobs"},
	"start a Jupyter notebook":              {"tutorial/notebook", "howto/jobs"},
	"share data with a colleague":           {"howto/files", "howto/data-volumes"},
	"what does my cluster cost":             {"howto/costs"},
	"a server has died":                     {"howto/lost-host"},
	"update vcn to the new version":         {"howto/upgrade"},
	"delete my cluster":                     {"howto/change"},
	"replace a broken server":               {"howto/lost-host"},
	"add a new server":                      {"howto/install"},
	"use a graphics card":                   {"howto/gpus"},
	"forgot my password":                    {"howto/troubleshooting"},
	"my job is stuck pending":               {"howto/troubleshooting"},
	"get an email when my cluster is ready": {"howto/reserve"},
}

// TestManualAnswersUsersQuestions searches the site that "make docs" has built, under the pages' content policy.
func TestManualAnswersUsersQuestions(t *testing.T) {
	files := http.StripPrefix(pathManual, http.FileServer(http.Dir("../../build/manual")))
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", contentPolicy)
		files.ServeHTTP(w, r)
	}))
	t.Cleanup(site.Close)
	b := browser.Open(t, site.URL+pathManual+"docs/howto/files.html")
	b.Must(`document.querySelector("#sidebar [aria-current]").checkVisibility()`, "the sidebar does not show the page")
	b.Must(`document.querySelector("#portal").checkVisibility()`, "no link leads back to the pages")
	b.EveryLook("manual-sidebar")
	b.Click("#search")
	for question, answers := range usersQuestions {
		b.JS(`document.querySelector("#search").select()`)
		b.Insert(question)
		b.Until(fmt.Sprintf(`document.querySelector("#results").dataset.question === %q`, question))
		found := strings.Fields(b.Text(`[...document.querySelectorAll("#results a")].map(a => a.pathname.replace(/^.manual.docs.|\.html$/g, "")).join(" ")`))
		if first := found[:min(3, len(found))]; !slices.ContainsFunc(first, func(page string) bool { return slices.Contains(answers, page) }) {
			t.Errorf("%q finds %v first, want one of %v", question, found, answers)
		}
		if slices.ContainsFunc(found, func(page string) bool { return strings.HasPrefix(page, "design/") }) {
			t.Errorf("%q finds pages for contributors: %v", question, found)
		}
	}
	b.Picture("manual-search")
}
