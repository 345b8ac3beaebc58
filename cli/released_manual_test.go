package cli

import (
	"context"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/test/tutorial"
)

// checkedWhileRunning has the commands that check many values only after their flags are parsed. None of them
// needs more than the API and the files of the test.
var checkedWhileRunning = strings.Fields(`apply approval change extend grow host member node park patch policy pool price
	project reserve resume run series shrink token user volume when`)

// lacksSurroundings matches the refusals of examples that need a terminal, or something that this test has not set up.
var lacksSurroundings = regexp.MustCompile(strings.Join([]string{
	"there is nobody to ask", "and say --yes", "needs a terminal",
	"that a compute host has: there is none", "too few storage hosts", `unknown roll "(vscode|render)"`,
	"there is no such (data volume|image)", "there is nothing to restore",
	"want one of its groups", "want less than the 2 there are", "has no account carol", `column: "C"`,
}, "|"))

// TestCommandsOfTheReleasedManualAreAccepted_Slow runs examples up to their first change. The hosts check a booking
// as a dry run, and refuse every other change. An example may fail, for instance because its cluster does not
// exist, but not because of its input.
func TestCommandsOfTheReleasedManualAreAccepted_Slow(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	const spec = "{name: mine, slot: {start: asap, for: 3h}, workers: [{count: 1}], users: [{name: alice, keys: [" + testKey + "]}]}"
	for names, content := range map[string]string{
		"id_ed25519.pub alice.pub carol.pub new.pub old.pub": testKey,
		"spec.yaml class.yaml farm.yaml course.yaml":         spec,
		"setup.yaml":   "#cloud-config\npackages: [git]",
		"students.csv": "login,key\ncarl," + testKey,
		"physics.yaml": "name: physics",
		".env":         "RATE=1",
	} {
		for name := range strings.FieldsSeq(names) {
			noError(t, os.WriteFile(name, []byte(content+"\n"), 0o600))
		}
	}
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		noError(t, os.Mkdir(h.home+"/.ssh", 0o700))
		h.file(t, ".ssh/id_ed25519.pub", testKey) // the default of --key
		h.prepare(t, reserveMine+" --wait")
		h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			query := r.URL.Query()
			if r.Method == http.MethodPost && r.URL.Path == api.PathReservations && !query.Has("waitFor") {
				query.Set("dryRun", "true")
				r.URL.RawQuery = query.Encode()
			}
			if r.Method == http.MethodGet || query.Has("dryRun") {
				next.ServeHTTP(w, r)
			} else {
				writeProblem(w, http.StatusForbidden, api.CodeForbidden, "the test changes nothing")
			}
		}))
		manual := tutorial.Released.With(t, "~/.ssh/", "", "--env API_KEY", "--env API_KEY=k", "install MAC", "install 52:54:00:12:34:56", " 2>&1", "")
		for _, args := range manual.Commands("vcnctl") {
			if !slices.Contains(checkedWhileRunning, args[0]) {
				continue
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if code, _, stderr := h.runAs(ctx, h.studioToken(), args...); code == app.ExitUsage && !lacksSurroundings.MatchString(stderr) {
				t.Errorf("vcnctl %q: %s", args, stderr)
			}
			cancel()
		}
	})
}
