package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
)

// says runs a command, and checks its exit code and that its output matches each pattern.
func (h *realHost) says(t *testing.T, command string, code int, patterns ...string) {
	t.Helper()
	got, stdout, stderr := h.vcnctl(t.Context(), strings.Fields(command)...)
	if got != code {
		t.Fatalf("%s: exit code %d, want %d\n%s%s", command, got, code, stdout, stderr)
	}
	for _, p := range patterns {
		if !regexp.MustCompile("(?m)" + p).MatchString(stdout + stderr) {
			t.Errorf("%s: nothing matches %q in\n%s%s", command, p, stdout, stderr)
		}
	}
}

func TestProjectIsCreatedChangedAndRemoved(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.says(t, "project create physics --cores 64 --memory 256GiB --longest 30d --budget 5000h/month", 0, `^Cores: +64`, `^Storage: +unlimited`, `5000h/month`)
		h.says(t, "project create physics", 1, "exists already", "project change physics")
		h.says(t, "project create Physics!", 2, "name")
		h.says(t, "project change physics", 2, "nothing is to be changed")
		h.says(t, "project change physics --memory 2 --budget much", 2, `--memory: "2"`, `--budget: "much"`)
		h.says(t, "project change physics --from 2041-03-01", 2, "--period")
		h.says(t, "project change nobody --cores 1", 4, "there is no project nobody")
		h.says(t, "project change physics --period exams --from 2041-03-01 --until 2041-04-01 --cores 256", 0, `^Cores: +64`, `Period exams: .*256 cores`)
		h.says(t, "project change physics --cores unlimited --budget unlimited --remove-period exams", 0, `^Cores: +unlimited`, `^Memory: +256GiB`, `^Budget: +unlimited`)
		h.says(t, "project suspend physics", 2, "--reason")
		h.says(t, "project suspend physics --reason unpaid", 0, `^Suspended: +unpaid`)
		h.says(t, "project list", 0, `^physics .*suspended`)
		h.says(t, "project resume physics", 0)
		h.says(t, "project show", 0, `^Project: +physics`)

		h.says(t, "token create --kind project --project physics", 0)
		h.says(t, "reserve lab --project physics --workers 1 --start "+time.Now().UTC().AddDate(0, 0, 2).Format(time.RFC3339)+" --for 1h --key "+h.file(t, "key.pub", controltest.Key), 0)
		h.says(t, "project remove physics", 1, `has reservation lab \(booked\)`)
		h.says(t, "release lab", 0)
		h.says(t, "project remove physics", 0, "is removed")
		h.says(t, "project show physics", 4, "there is no project physics")
		if _, tokens, _ := h.vcnctl(t.Context(), "token", "list"); strings.Contains(tokens, "physics") {
			t.Errorf("the project's token is left:\n%s", tokens)
		}
	})
}

func TestAMistypedProjectIsRefusedOnceTheSiteHasProjects(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		lab := " lab --workers 1 --start " + time.Now().UTC().AddDate(0, 0, 2).Format(time.RFC3339) + " --for 1h --key " + h.file(t, "key.pub", controltest.Key)
		h.says(t, "reserve --project phisics"+lab, 0) // the site has set up no project
		h.says(t, "project default --cores 8", 0)
		h.says(t, "reserve --project physics"+lab, 2, "vcnctl project create physics")
		h.says(t, "project create physics --cores 64", 0)
		h.says(t, "reserve --dry-run --project physics"+lab, 0)
		for _, command := range []string{"reserve" + lab, "reserve --dry-run" + lab, "when" + lab, "volume create data --size 1GiB", "list", "volume list", "series list", "calendar"} {
			h.says(t, command+" --project physcs", 2, "there is no project physcs", `did you mean "physics"`)
		}
		h.says(t, "release lab", 0)
		h.says(t, "project remove phisics", 0, "is removed")
		h.says(t, "list --all --project phisics~1", 0, `^lab `)
		h.says(t, "usage --project phisics~1", 0)
	})
}

func TestAProjectIsCreatedAfterItsTrialCluster(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		start := time.Now().UTC().AddDate(0, 0, 2).Format(time.RFC3339)
		h.says(t, "reserve trial --project physics --workers 1 --for 1h --start "+start+" --key "+h.file(t, "key.pub", controltest.Key), 0)
		h.says(t, "project create physics", 1, "exists already")
		h.says(t, "release trial", 0)
		h.says(t, "project default --cores 2", 0)
		h.says(t, "project create physics", 0, `^Cores: +2`)
		h.says(t, "list --all --project physics", 0, `^trial `)
	})
}

func TestNewProjectsAreClosedIfTheDefaultIs(t *testing.T) {
	h := newRealHost(t)
	h.says(t, "project default --reach nowhere", 2)
	h.says(t, "project default --reach none --reach-from 198.51.100.0/24", 0, `^May reach: +none`)
	h.says(t, "project default --cores 16", 0, `^May reach: +none`)
	h.says(t, "token create --kind project --project named", 0)
	h.says(t, "project create made --reach all", 0, `^May reach: +all`, `^Reached from: +198.51.100.0/24`)
	h.says(t, "project default --reach all", 0, `^May reach: +all`)
	h.says(t, "project show named", 0, `^May reach: +none`, `^Reached from: +198.51.100.0/24`)
}

func TestOnlyNewProjectsGetTheDefault(t *testing.T) {
	h := newRealHost(t)
	h.says(t, "token create --kind project --project old", 0)
	h.says(t, "project default --cores 16 --budget 100h/month", 0, `^Cores: +16`)
	h.says(t, "token create --kind project --project old", 0)
	h.says(t, "project show old", 0, `^Cores: +unlimited`)
	h.says(t, "project change old --clusters 3", 0, `^Cores: +unlimited`)
	h.says(t, "token create --kind project --project named", 0)
	h.says(t, "project show named", 0, `^Cores: +16`, "100h/month")
	h.says(t, "project create made --clusters 2 --budget unlimited", 0, `^Cores: +16`, `^Budget: +unlimited`)
	h.says(t, "project apply -f "+h.file(t, "p.yaml", "name: applied"), 0, `^Cores: +16`)
}

func TestApplyingAProjectAgainWritesNothing(t *testing.T) {
	h := newRealHost(t)
	apply := "project apply -f " + h.file(t, "p.yaml", "name: physics\nquota: {cores: 64, periods: []}\nbudgets: []\ngroups: [{group: staff}]\n")
	h.says(t, apply, 0, `^Cores: +64`)
	before, _ := h.FSM.View().Project("physics")
	h.says(t, apply, 0, `^Cores: +64`)
	if after, _ := h.FSM.View().Project("physics"); after.Modified != before.Modified {
		t.Errorf("the row was written again at %d", after.Modified)
	}
	h.says(t, "project apply -f "+h.file(t, "typo.yaml", "name: physics\nquota: {core: 1}"), 2, "typo.yaml", "cores")
}

func TestProjectIsClosedAndGrantedShares(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.says(t, "project create clinic --reach 192.0.2.7:27000 --reach-from 198.51.100.0/24 --shares genomes", 0,
			`^May reach: +192.0.2.7:27000/tcp$`, `^Shares: +genomes`, "no host offers the share genomes")
		h.says(t, "project change clinic --reach=", 2, "none, all, or")
		h.says(t, "project change clinic --cores 64", 0, `^Reached from: +198.51.100.0/24`)
		key := filepath.Join(t.TempDir(), "key.pub")
		if err := os.WriteFile(key, []byte(controltest.Key), 0o600); err != nil {
			t.Fatal(err)
		}
		reserve := strings.Replace(reserveLater, "KEY", key, 1) + " --project clinic "
		h.says(t, reserve+"--reach all", 2, "allows the project: 192.0.2.7")
		h.says(t, reserve+"--reach example.org", 2, `--reach: "example.org"`)
		h.says(t, reserve+"--share genomes:/data:rw", 2, "read-only")
		h.says(t, reserve+"--share models:/data", 2, "granted to project clinic: genomes")
		h.says(t, reserve+"--reach none", 0)
		h.says(t, "show mine", 0, `^May reach: +none`, `^Reached from: +198.51.100.0/24`)
	})
}

func TestProjectRemoveNamesTheDeletedVolumesThatItPurges(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.KeepDeleted("3d")
		h.prepare(t, reserveMine+" --wait", "release mine")
		time.Sleep(5 * stepEvery)
		h.says(t, "project remove studio", 0, `is removed.* purged.*: mine\.homes`)
	})
}

func TestTimestampsThatPeopleTypeAreShownAsTyped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		const typed = "exam@2027-03-01T09:00+09:00"
		h.says(t, "project create physics --description "+typed, 0)
		h.says(t, "project show physics", 0, regexp.QuoteMeta(typed))
		h.says(t, "host cordon h1 --reason "+typed, 0)
		h.says(t, "host show h1", 0, regexp.QuoteMeta(typed))
	})
}
