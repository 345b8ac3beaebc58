package cli

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// withBackups returns the options of a site whose repository has these backups.
func withBackups(list ...api.Backup) controltest.Options {
	return controltest.Options{Backups: func(context.Context, string) ([]api.Backup, error) { return slices.Clone(list), nil }}
}

func TestCtrlCGivesUpABackupUnlessAScheduleHasBegunIt(t *testing.T) {
	for _, automatic := range []bool{false, true} {
		inVirtualTimeWith(t, withBackups(), network{}, func(t *testing.T, h *realHost) {
			h.agents.report(func(o *model.Object) {
				if o.Kind == model.KindBackup {
					o.State = model.ObjWorking
				}
			})
			h.prepare(t, "volume create course --size 1GiB", reserveMine+" --volume course:/data --wait") // a schedule skips a blank volume
			if automatic {
				h.prepare(t, "volume backup course --every 1d --keep 3")
			}
			time.Sleep(5 * stepEvery)
			code, _, stderr := h.asMember(ctrlC(t), "volume backup course")
			cancelled := strings.Contains(strings.Join(h.asked(), " "), "/transfer")
			if code != app.ExitInterrupted || cancelled == automatic || strings.Contains(stderr, "goes on") != automatic {
				t.Errorf("automatic %v: cancelled %v, exit code %d:\n%s", automatic, cancelled, code, stderr)
			}
		})
	}
}

func TestRestoreByNameSaysWhichBackupItTakes(t *testing.T) {
	for site, want := range map[string]string{
		"c1": "taking backup bbbbbbbb of studio/course, made 2026-11-23T08:00Z\n",
		"c2": "taking backup bbbbbbbb of studio/course, made 2026-11-23T08:00Z by another installation (c2)\n",
	} {
		o := withBackups(
			api.Backup{ID: strings.Repeat("a", 64), Project: "studio", Volume: "course", Site: "c1", Size: api.GiB, Time: testNow.AddDate(0, 0, -1)},
			api.Backup{ID: strings.Repeat("b", 64), Project: "studio", Volume: "course", Site: site, Size: api.GiB, Time: testNow})
		inVirtualTimeWith(t, o, network{}, func(t *testing.T, h *realHost) {
			if code, _, stderr := h.vcnctl(t.Context(), argsOf("volume restore course again --project studio")...); code != 0 || !strings.Contains(stderr, want) {
				t.Errorf("exit code %d, and no %q in:\n%s", code, want, stderr)
			}
		})
	}
}

func TestCtrlCOnTheWayBackLosesNothing(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.KeepDeleted("3d")
		h.prepare(t, reserveMine+" --wait", "volume backup mine.homes", "release mine")
		for _, step := range [][2]string{
			{"volume undelete mine.homes", "are not taken back"},
			{"volume restore mine-homes mine-homes --in-place", "the original is as it was"},
		} {
			if code, _, stderr := h.asMember(ctrlC(t), step[0]); code != app.ExitInterrupted || !strings.Contains(stderr, step[1]) {
				t.Errorf("%s: exit code %d:\n%s", step[0], code, stderr)
			}
			time.Sleep(5 * stepEvery)
			h.prepare(t, step[0])
		}
	})
}

func TestStorageCheckNamesTheDamageAndARestoreTakesTheLatestSoundBackup(t *testing.T) {
	o := withBackups(
		api.Backup{ID: strings.Repeat("a", 64), Project: "studio", Volume: "course", Site: "c1", Size: api.GiB, Time: testNow.AddDate(0, 0, -1)},
		api.Backup{ID: strings.Repeat("b", 64), Project: "studio", Volume: "course", Site: "c1", Size: api.GiB, Time: testNow})
	o.CheckBackups = func(context.Context, int, int, []string) (*model.RepositoryDamage, error) {
		return &model.RepositoryDamage{Cause: "Pack ID does not match", Packs: []string{"73dca33a"}, Backups: []string{"bbbbbbbb"}, Volumes: []string{"studio/course"}}, nil
	}
	inVirtualTimeWith(t, o, network{}, func(t *testing.T, h *realHost) {
		for _, step := range []struct {
			line, says string
			fails      bool
		}{
			{"storage check --last", "No part of the repository was read yet.", false},
			{"storage check", "Damaged packs: 73dca33a", true},
			{"doctor", "backups of these need the damaged data: studio/course", true},
			{"volume backups", "it needs damaged data", false},
			{"volume restore course again --no-wait", "taking backup aaaaaaaa", false},
		} {
			code, stdout, stderr := h.vcnctl(t.Context(), argsOf(step.line)...)
			if code != 0 != step.fails || !strings.Contains(stdout+stderr, step.says) {
				t.Errorf("%s ends with %d, and lacks %q:\n%s%s", step.line, code, step.says, stdout, stderr)
			}
		}
	})
}

func TestABackupAfterACancelledSnapshotSaysThatItHasSucceeded(t *testing.T) {
	inVirtualTimeWith(t, withBackups(), network{}, func(t *testing.T, h *realHost) {
		h.prepare(t, "volume create course --size 1GiB")
		time.Sleep(5 * stepEvery)
		h.prepare(t, "volume snapshot course --no-wait", "volume cancel course")
		if code, stdout, stderr := h.asMember(t.Context(), "volume backup course"); code != 0 || !strings.HasPrefix(stdout, "Backed up course as ") {
			t.Errorf("exit code %d:\n%s%s", code, stdout, stderr)
		}
	})
}
