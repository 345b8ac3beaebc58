package fsm

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"vcn/api"
	"vcn/fsm/model"
)

// continued is a state that goes on from a snapshot, with no time passing.
type continued struct {
	t *testing.T
	f *FSM
}

func continueFrom(t *testing.T, snapshot []byte) continued {
	f := New(quiet())
	if err := f.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		t.Fatal(err)
	}
	return continued{t, f}
}

func (c continued) must(cmd Command) {
	c.t.Helper()
	entry, err := Encode(cmd, c.f.View().Clock())
	if err == nil {
		err = c.f.Apply(&raft.Log{Index: c.f.Index() + 1, Data: entry}).(Result).Err
	}
	if err == nil {
		err = CheckInvariants(c.f.View())
	}
	if err != nil {
		c.t.Fatalf("%T: %v", cmd, err)
	}
}

// restore takes the state through a recovery in which the hosts know nothing newer.
func (c continued) restore() {
	c.t.Helper()
	c.must(GroupFounded{Era: c.f.View().Era() + 1, From: c.f.View().Clock()})
	w := &world{t: c.t, f: c.f}
	for _, part := range w.mergeCommands(w.unchanged()) {
		c.must(part)
	}
	c.must(RecoveryEnd{})
}

var (
	subSeconds = regexp.MustCompile(`\.\d+Z"`)
	logIndexes = regexp.MustCompile(`("Modified":|Index":|"Notices":\[\{"ID":")[\w-]+`)
)

// rows returns the lines of a snapshot, without what depends on the number and the order of the entries so far.
func (c continued) rows() (rows []string) {
	skip := true
	for line := range strings.Lines(string(snapshotOf(c.t, c.f.View()))) {
		if table, isHead := strings.CutPrefix(line, `{"Table":"`); isHead {
			name, _, _ := strings.Cut(table, `"`)
			skip = name == tabEvents.name() || name == tabState.name() || name == tabTouched.name()
		}
		if !skip && !strings.HasPrefix(line, `{"SHA256"`) {
			rows = append(rows, logIndexes.ReplaceAllString(subSeconds.ReplaceAllString(line, `Z"`), "$1"))
		}
	}
	return rows
}

// A restore changes rows by itself, for example by putting off expiries. So both ways have one restore, and differ in
// whether the upgrade has migrated the rows before it.
func TestUpgradeAndRestoreGiveTheSameRows(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join("testdata", "snapshots", "*"))
	if len(files) == 0 {
		t.Fatal("there are no snapshots")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			snapshot, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			upgraded, restored := continueFrom(t, snapshot), continueFrom(t, snapshot)
			upgraded.must(FormatRaise{})
			upgraded.restore()
			restored.restore()
			if diff := cmp.Diff(upgraded.rows(), restored.rows()); diff != "" {
				t.Errorf("the rows differ (-upgraded +restored):\n%s", diff)
			}
		})
	}
}

func TestFormatIsRaisedDuringARecoveryOfThePreviousRelease(t *testing.T) {
	w := formedIn(t, FormatPrevious)
	w.must(GroupFounded{Era: 1, From: w.now})
	w.format = 0
	w.must(FormatRaise{})
	if len(w.f.View().DefaultsAtMerge()) == 0 {
		t.Error("the recovery does not announce the defaults")
	}
	w.endRecovery(w.unchanged())
	if m, _ := w.f.View().Meta(); m.Policy != DefaultPolicy() {
		t.Errorf("the policy is %+v, so the migrations have not run", m.Policy)
	}
}

func TestPreviousReleaseRefusesARaiseDuringARecovery(t *testing.T) {
	w := formedIn(t, formatFifthRelease)
	w.must(GroupFounded{Era: 1, From: w.now})
	w.format = FormatPrevious
	w.check = false // the refusal raises the format
	w.refusedWith(ErrRecovery, FormatRaise{})
}

func TestUpgradeAppliesTheDefaultsThatTheOperatorHasNotChosen(t *testing.T) {
	for name, c := range map[string]struct {
		choices []func(*api.Policy) // each is one change of the policy before the upgrade
		want    func(*api.Policy)   // how the result differs from the default
	}{
		"nothing was set": {nil, func(*api.Policy) {}},
		"another setting": {[]func(*api.Policy){func(p *api.Policy) { p.WaitMax = 5 }}, func(p *api.Policy) { p.WaitMax = 5 }},
		"a value of its own": {
			[]func(*api.Policy){func(p *api.Policy) { p.KeepDeleted, p.Backups = "7d", api.Schedule{Every: "12h", Keep: 2} }},
			func(p *api.Policy) { p.KeepDeleted, p.Backups = "7d", api.Schedule{Every: "12h", Keep: 2} },
		},
		"turned off": {
			[]func(*api.Policy){
				func(p *api.Policy) {
					p.OS, p.PatchWithin, p.Snapshots = api.OSDebian13, "7d", api.Schedule{Every: "1d"}
				},
				func(p *api.Policy) {
					p.OS, p.PatchWithin, p.Snapshots = api.OSDebian12, "0s", api.Schedule{Every: api.ScheduleNever}
				},
			},
			func(p *api.Policy) {
				p.OS, p.PatchWithin, p.Snapshots = api.OSDebian12, "0s", api.Schedule{Every: api.ScheduleNever}
			},
		},
		"no patching where replaced disks are not kept": {
			[]func(*api.Policy){func(p *api.Policy) { p.KeepDeleted = "3d" }, func(p *api.Policy) { p.KeepDeleted = "0s" }},
			func(p *api.Policy) { p.KeepDeleted, p.PatchWithin = "0s", "0s" },
		},
		"lapses stay on for invited people": {
			[]func(*api.Policy){func(p *api.Policy) { p.LapseAfter = "90d" }},
			func(p *api.Policy) { p.LapseAfter, p.LapseOf = "90d", api.LapseOfAll },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, policy := formedIn(t, FormatPrevious), unsetPolicy.Spec()
			for _, choose := range c.choices {
				choose(&policy)
				w.must(PolicySet{Policy: PolicyOf(policy), By: "op"})
			}
			w.format = 0
			w.must(FormatRaise{})
			want := api.DefaultPolicy()
			c.want(&want)
			if m, _ := w.f.View().Meta(); m.Policy.Spec() != want {
				t.Errorf("the policy differs (-want +got):\n%s", cmp.Diff(want, m.Policy.Spec()))
			}
		})
	}
}

func TestRolesOfInvitedPeopleLapseOnlyIfThePolicySaysSo(t *testing.T) {
	for name, c := range map[string]struct {
		format  byte
		invited bool
		lapses  bool
	}{
		"by default":              {},
		"if the policy says so":   {invited: true, lapses: true},
		"in the previous release": {format: FormatPrevious, lapses: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, policy := formedIn(t, c.format), DefaultPolicy()
			policy.LapseOfInvited = c.invited
			w.must(PolicySet{Policy: policy})
			w.must(w.onlyMembers("physics"))
			w.invite("first", func(*model.Invitation) {})
			ofProvider := w.logIn("ben", "second")
			w.staff("optics", nil, model.Member{Project: "optics", Person: ofProvider, Role: api.RoleManager})
			w.live(182 * 24 * time.Hour)
			if ben, _ := w.f.View().Person(ofProvider); !ben.HasLapsed() {
				t.Error("the roles of a person of the provider have not lapsed")
			}
			if ana, _ := w.f.View().Person(invitedAna); ana.HasLapsed() != c.lapses {
				t.Errorf("the roles of an invited person have lapsed: %v", ana.HasLapsed())
			}
		})
	}
}
