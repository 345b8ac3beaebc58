package cli

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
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

// TestDryRunsAgreeWithTheirCommands runs each line as a dry run and then for real. The lines build on each other.
func TestDryRunsAgreeWithTheirCommands(t *testing.T) {
	const member, operator, accepted, refused = true, false, true, false
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.KeepDeleted("3d")
		day := time.Now().UTC().AddDate(0, 0, 2).Format(time.DateOnly)
		h.prepare(t, "volume create used --size 1GiB --wait", reserveMine+" --volume used:/data --wait",
			"reserve course --start "+day+"T09:00 --for 1h --zone UTC --repeat FREQ=WEEKLY;COUNT=2 --key KEY")
		project := h.file(t, "physics.yaml", "name: physics\nquota: {cores: 8}\n")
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
			{member, accepted, "series cancel course"}, {member, accepted, "park mine"}, {member, refused, "node restart mine compute-0"},
			{member, refused, "release mine --keep-homes-as used"}, {member, accepted, "release mine"}, {member, refused, "park mine"},
		} {
			run := func(line string) (int, string, string) {
				if c.byMember {
					return h.asMember(t.Context(), line)
				}
				return h.vcnctl(t.Context(), argsOf(line)...)
			}
			before := len(h.asked())
			tried, stdout, triedErr := run(c.line + " --dry-run")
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
