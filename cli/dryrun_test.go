package cli

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
	"vcn/hostops/hosttest"
)

func TestEachOfSingleChangesIsACommand(t *testing.T) {
	left := slices.Clone(singleChanges)
	eachCommand(func(name string, _ *cobra.Command) {
		left = slices.DeleteFunc(left, func(listed string) bool { return listed == name })
	})
	if len(left) > 0 {
		t.Errorf("there are no commands %q", left)
	}
}

// readingCommands change nothing at the site, and neither do those called list or show. Some write a local file.
var readingCommands = []string{
	"audit", "blueprint course", "ca", "ca status", "calendar", "events", "explain", "files collect", "files download", "host guests", "host pprof",
	"image packages", "image updates", "inventory", "job output", "member invitations", "member orphans", "package search", "profile", "roll check", "search", "simulate",
	"snapshot save", "ssh-config", "status", "top", "usage", "user top", "version", "volume backups", "waste", "watch", "whoami",
}

// withoutDryRun has the changing commands that have no dry run, by the reason.
var withoutDryRun = map[string][]string{
	"it logs in or out":                              {"login", "logout"},
	"it changes only the local file of contexts":     {"ca update", "context add", "context remove", "context use"},
	"it opens a connection":                          {"node console", "open", "relay", "ssh"},
	"the frontend decides when it does the work":     {"cp", "files copy", "files hand-out", "files rename", "job cancel", "job start"},
	"without --fix it is a dry run":                  {"doctor"},
	"it is a question, and --hold 0s holds no offer": {"when"},
}

func TestEachChangingCommandHasADryRunOrAReason(t *testing.T) {
	listed := slices.Concat(readingCommands, slices.Concat(slices.Collect(maps.Values(withoutDryRun))...))
	eachCommand(func(name string, c *cobra.Command) {
		i := slices.Index(listed, name)
		switch {
		case i >= 0 && hasSwitch(c, "dry-run"):
			t.Errorf("%s has --dry-run, and is listed as a command without one", name)
		case i >= 0:
			listed = slices.Delete(listed, i, i+1)
		case hasSwitch(c, "dry-run"), c.HasSubCommands(), c.Name() == "list", c.Name() == "show":
		default:
			t.Errorf("%s lacks --dry-run: add it to singleChanges, to readingCommands, or with a reason to withoutDryRun", name)
		}
	})
	if len(listed) > 0 {
		t.Errorf("remove %q from the lists", listed)
	}
}

// TestDryRunsAgreeWithTheirCommands runs each line as a dry run and then for real. The lines build on each other.
func TestDryRunsAgreeWithTheirCommands(t *testing.T) {
	const member, operator, accepted, refused = true, false, true, false
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.KeepDeleted("3d")
		day := time.Now().UTC().AddDate(0, 0, 2).Format(time.DateOnly)
		h.prepare(t, "volume create used --size 1GiB --wait", reserveMine+" --volume used:/data --wait",
			"reserve course --start "+day+"T09:00 --for 1h --zone UTC --repeat FREQ=WEEKLY;COUNT=2 --key KEY")
		project := h.file(t, "physics.yaml", "name: physics\nquota: {cores: 8}\n")
		disk, key := h.file(t, "rocky.raw", string(hosttest.RawDisk(4096))), filepath.Join(h.home, "seal.key")
		h.prepare(t, "user add mine carol --key KEY", "user add mine dave --codes", "user add mine erin --codes",
			"reserve class --start "+day+"T12:00 --for 1h --links --users "+h.file(t, "class.csv", linkedClass))
		h.checks.Lead(t)
		for _, c := range []struct {
			byMember, accepted bool
			line               string
		}{
			{member, refused, "project apply -f " + project}, {operator, accepted, "project apply -f " + project},
			{member, refused, "project create art"}, {operator, accepted, "project create art"}, {operator, refused, "project create art"},
			{operator, accepted, "project change art --cores 4"}, {operator, accepted, "project default --cores 400"},
			{operator, accepted, "project suspend art --reason unpaid"}, {operator, accepted, "project resume art"},
			{operator, accepted, "member add ana --project art"}, {operator, accepted, "member remove ana --project art"},
			{operator, refused, "member remove ana --project art"}, {operator, accepted, "member invite ben --project art"},
			{member, refused, "project remove studio"}, {operator, refused, "project remove studio"}, {operator, accepted, "project remove art"},
			{member, refused, "token create --kind operator"}, {operator, accepted, "token create --kind operator"}, {member, accepted, "calendar feed"},
			{member, accepted, "volume create data --size 1GiB --wait=false"}, {member, refused, "volume create data --size 1GiB"},
			{member, accepted, "volume resize data --size 2GiB"}, {member, accepted, "volume keep data --for 9d"},
			{member, accepted, "volume clone data copy"}, {member, accepted, "volume snapshot data"},
			{member, accepted, "volume restore copy data --in-place"}, {member, refused, "volume restore copy used --in-place"},
			{member, refused, "volume delete used"}, {member, accepted, "volume delete copy"}, {member, accepted, "volume undelete copy"},
			{member, refused, "volume discard nothing --yes"},
			{member, refused, "node restart mine compute-9"}, {member, accepted, "node restart mine compute-0"}, {member, accepted, "node stop mine compute-1"},
			{member, accepted, "node start mine compute-1"}, {member, refused, "node reinstall mine compute-9"}, {member, accepted, "node reinstall mine compute-0"},
			{member, accepted, "keep mine"}, {member, refused, "patch mine --at now"},
			{member, refused, "host cordon h2 --reason fan"}, {operator, accepted, "host cordon h2 --reason fan"}, {operator, accepted, "host uncordon h2"},
			{member, refused, "host drain h2 --reason fan"},
			{operator, refused, "host maintenance h0 --start " + day + "T08:00Z --for 4h --reason fan"},
			{operator, refused, "host maintenance --all --start " + day + "T08:00Z --for 4h --reason mains"},
			{member, refused, "policy set --keep-deleted 2d"}, {operator, accepted, "policy set --keep-deleted 2d"},
			{operator, accepted, "pool add --vlans 300-309"}, {operator, accepted, "pool remove --vlans 300-309"},
			{member, accepted, "image build --rolls slurm"},
			{member, refused, "image import " + disk + " --all"}, {member, accepted, "image import " + disk}, {member, refused, "image import " + disk},
			{member, refused, "host check h1 --quick"}, {operator, refused, "host check h1 --quick --cpus 2"}, {operator, accepted, "host check h1 --quick"},
			{member, refused, "host peer bar h2"}, {operator, refused, "host peer bar h0 h1 h2"}, {operator, accepted, "host peer bar h1 h2"},
			{operator, refused, "host peer bar h0"}, {operator, accepted, "host peer only h1"}, {operator, accepted, "host peer allow h0 h2"},
			{member, refused, "snapshot seal " + key}, {operator, refused, "snapshot seal " + filepath.Join(h.home, "missing", "seal.key")},
			{operator, accepted, "snapshot seal " + key}, {operator, accepted, "snapshot seal " + key},
			{operator, refused, "snapshot seal " + key + "2"}, {operator, accepted, "snapshot seal " + key + "2 --replace"},
			{member, accepted, "user links class anna-muster --replace"}, {member, accepted, "user links class anna-muster ben-bauer --revoke"},
			{member, refused, "user links class nobody --revoke"},
			{member, accepted, "user edit class anna-muster --mail anna@example.org"}, {member, refused, "user edit class nobody --name N"},
			{member, accepted, "user kill mine carol"}, {member, refused, "user kill mine nobody"}, {member, refused, "user kill class anna-muster"},
			{member, refused, "user remove mine dave nobody"}, {member, accepted, "user remove mine dave erin"},
			{member, refused, "series open nothing"},
			{member, accepted, "series cancel course"}, {member, accepted, "park mine"}, {member, refused, "node restart mine compute-0"},
			{member, refused, "release mine --keep-homes-as used"}, {member, accepted, "release mine"}, {member, refused, "park mine"},
		} {
			run := func(line string) (int, string, string) {
				if c.byMember {
					return h.asMember(t.Context(), line)
				}
				return h.vcnctl(t.Context(), argsOf(line)...)
			}
			before, files := len(h.asked()), h.homeFiles(t)
			tried, stdout, triedErr := run(c.line + " --dry-run")
			if after := h.homeFiles(t); !slices.Equal(after, files) {
				t.Errorf("%s --dry-run has changed the files %q to %q", c.line, files, after)
			}
			if slices.ContainsFunc(h.checks.Checks(), func(c api.HostCheck) bool { return c.State == api.CheckRunning }) {
				t.Errorf("%s --dry-run has started a check", c.line)
			}
			for _, request := range h.asked()[before:] {
				if !strings.HasPrefix(request, "GET ") && !strings.Contains(request, "dryRun=true") && !strings.Contains(request, "/updates/ask") {
					t.Errorf("%s --dry-run has sent %s", c.line, request)
				}
			}
			done, _, doneErr := run(c.line)
			if tried != done || (done == app.ExitOK) != c.accepted || c.accepted != strings.Contains(stdout, "The hosts would accept it.") {
				t.Errorf("%s, want accepted=%v\ndry run: exit code %d: %s%s\nreal: exit code %d: %s", c.line, c.accepted, tried, stdout, triedErr, done, doneErr)
			}
			time.Sleep(time.Minute) // the hosts carry it out
		}
	})
}

// homeFiles returns the names in the home directory of the commands.
func (h *realHost) homeFiles(t *testing.T) []string {
	names, err := fs.Glob(os.DirFS(h.home), "*")
	noError(t, err)
	return names
}

func TestDryRunOfAnImportSendsOnlyTheSize(t *testing.T) {
	h := newRealHost(t)
	disk := h.file(t, "rocky.raw", "")
	noError(t, os.Truncate(disk, int64(api.ImportFileMax)))
	h.says(t, "image import --all --dry-run "+disk, app.ExitOK, "does not send the file", "would accept it")
	if last := h.asked()[len(h.asked())-1]; !strings.HasSuffix(last, fmt.Sprint("sizeBytes=", int64(api.ImportFileMax))) {
		t.Errorf("the dry run has sent %.200s", last)
	}
	noError(t, os.Truncate(disk, int64(api.ImportFileMax)+1))
	if code, _, stderr := h.vcnctl(t.Context(), "image", "import", "--all", "--dry-run", disk); code == app.ExitOK || !strings.Contains(stderr, "larger than") {
		t.Errorf("a file that is too large: exit code %d: %s", code, stderr)
	}
}

func TestATokenSaysThatItCreatesItsProject(t *testing.T) {
	h := newRealHost(t)
	const create = "token create --kind project --project "
	h.says(t, create+"physics", app.ExitOK, `created the new project "physics", because no project had this name\.$`)
	h.says(t, create+"phisics --dry-run", app.ExitOK, `would create the new project "phisics".*Did you mean "physics"\?`)
	h.says(t, create+"phisics", app.ExitOK, `created the new project "phisics".*Did you mean "physics"\?`, "vcnctl project remove phisics$")
	h.says(t, "project remove phisics", app.ExitOK)
	if code, _, stderr := h.vcnctl(t.Context(), argsOf(create+"physics")...); code != app.ExitOK || strings.Contains(stderr, "new project") {
		t.Errorf("a token for a project that exists: exit code %d: %s", code, stderr)
	}
}

func TestDryRunsAtALeaderThatCannotTryThem(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait")
		h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if !r.URL.Query().Has("dryRun") {
				next.ServeHTTP(w, r)
				return
			}
			w.Header().Set("Content-Type", "application/problem+json") // the answer of release 0.6
			w.WriteHeader(http.StatusUnprocessableEntity)
			json.NewEncoder(w).Encode(api.Invalid("the request is not valid: validation failed",
				[]api.FieldError{{Field: "dryRun", Want: "nothing; there is no such query parameter"}}))
		}))
		h.says(t, "release mine --dry-run", app.ExitOK, `^Release mine\?`, "may still refuse")
		h.says(t, "park mine --dry-run", app.ExitError, "no dry run for this request; nothing was changed")
		h.says(t, "show mine", app.ExitOK, "active")
	})
}

func TestMaintenanceShowsThePlanOfItsDrain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait")
		_, drain, _ := h.vcnctl(t.Context(), "host", "drain", "h0", "--dry-run") // no other host can carry a frontend
		_, table, _ := strings.Cut(drain, "\n")
		plan := func(in time.Duration) string {
			_, stdout, _ := h.vcnctl(t.Context(), argsOf("host maintenance h0 --for 1h --reason fan --dry-run --start "+time.Now().Add(in).UTC().Format(time.RFC3339))...)
			return stdout
		}
		if got := plan(2 * time.Hour); !strings.Contains(table, "stays") || !strings.Contains(got, table) || !strings.Contains(got, "1 node cannot move") {
			t.Errorf("the maintenance shows\n%s\nand the drain\n%s", got, drain)
		}
		if got := plan(48 * time.Hour); !strings.Contains(got, "would be under maintenance") || strings.Contains(got, "frontend") {
			t.Errorf("a maintenance after the cluster's end shows\n%s", got)
		}
	})
}
