package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/fsm"
	"vcn/fsm/model"
)

// TestATermByCommands makes the changes of TestATeacherPlaysATerm in daemon/webui, and wants the same series.
func TestATermByCommands(t *testing.T) {
	h := newRealHost(t)
	first := time.Now().UTC().AddDate(0, 0, 2)
	for first.Weekday() != time.Tuesday {
		first = first.AddDate(0, 0, 1)
	}
	day := func(days int) string { return first.AddDate(0, 0, days).Format(time.DateOnly) }
	date := func(days int) string { return "numerik-" + strings.ReplaceAll(day(days), "-", "") }
	list := func(rows string) string {
		file := filepath.Join(t.TempDir(), "people.csv")
		noError(t, os.WriteFile(file, []byte("Name;Mail;Student number\n"+rows), 0o600))
		return " --links --users " + file
	}
	want := func(line string, code int, texts ...string) {
		t.Helper()
		got, stdout, stderr := h.asMember(t.Context(), line)
		if got != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(stdout+stderr, text) }) {
			t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", line, got, code, texts, stdout, stderr)
		}
	}
	term := " --key KEY --zone UTC --for 2h --repeat FREQ=WEEKLY;COUNT=6 --except " + day(14)
	want("reserve numerik --start "+day(0)+"T10:00"+term+list("Ida Berg;ida.brg@uni.example;77\n"), app.ExitOK, "Booked 5 of 5")
	course, _ := h.FSM.View().LiveSeries("studio", "numerik")
	oldLink, _ := h.FSM.View().Link(course.ID, "ida-berg")

	corrected := "user add numerik --from now" + list("Ida Berg;ida.berg@uni.example;77\nTom Lind;tom@uni.example;78\n")
	want(corrected+" --dry-run", app.ExitOK, "mail: ida.berg@uni.example instead of ida.brg@uni.example", "users.tom-lind")
	want(corrected, app.ExitOK, "ida-berg has a new link")
	want("user edit numerik tom-lind --mail nowhere", app.ExitUsage, "--mail", "one address")
	want("user edit numerik tom-lind --mail t.lind@uni.example", app.ExitOK, "The old link has ended")
	if _, works := h.FSM.View().LinkByCode(oldLink.Code); works {
		t.Error("the link that went to the wrong address still works")
	}

	h.prepare(t, "change "+date(21)+" --end "+day(21)+"T16:00Z", "change "+date(28)+" --start "+day(30)+"T14:00Z")
	want("series change numerik --start 10:15 --end keep --from now --dry-run", app.ExitOK, "start: ", "keeps its own hours")
	h.prepare(t, "series change numerik --start 10:15 --end keep --from now", "release "+date(7), "series restore numerik "+day(7))
	var got []string
	for _, r := range h.FSM.View().Dates(course.ID) {
		got = append(got, fmt.Sprintf("%s-%s %d", r.Start.UTC().Format("Mon 15:04"), r.End.UTC().Format("15:04"), len(r.Spec.Users)))
	}
	if wanted := "Tue 10:15-12:00 3, Tue 10:15-12:00 3, Tue 10:15-16:00 3, Thu 14:00-16:00 3, Tue 10:15-12:00 3"; strings.Join(got, ", ") != wanted {
		t.Errorf("the dates are %q, want %s", got, wanted)
	}

	second := " --start " + day(1) + "T10:00" + strings.Replace(term, day(14), day(15), 1) + list("Eva Roth;eva@uni.example;79\n")
	want("reserve numerik"+second, app.ExitError, "has a series named numerik already")
	project, _ := h.FSM.View().Project("studio")
	h.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Quota: api.Quota{Cores: new(6)}}, Was: project.Modified})
	want("reserve large --workers 8"+second, app.ExitNoFit, "--ask-approval")
	want("reserve large --workers 8 --keep-homes 1GiB --ask-approval exam"+second, app.ExitOK, "is pending", "each of 5 dates")
	if code, _, stderr := h.vcnctl(t.Context(), "approval", "approve", "large"); code != app.ExitOK {
		t.Fatal(stderr)
	}
	want("user links large", app.ExitOK, "eva-roth", api.PathPersonal)
	if _, stdout, _ := h.asMember(t.Context(), "list --sort -cost"); !strings.Contains(stdout, "core h") || !strings.HasPrefix(strings.Split(stdout, "\n")[1], "large-") {
		t.Errorf("the most expensive cluster is not the first:\n%s", stdout)
	}
}
