package cli

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"vcn/api"
)

func TestCtrlCGivesUpABackupUnlessAScheduleHasBegunIt(t *testing.T) {
	for _, automatic := range []bool{false, true} {
		ctx, interrupt := context.WithCancel(t.Context())
		var cancelled atomic.Bool
		f := newFakeAPI(t, "c1")
		f.routes.HandleFunc(api.PathVolumes+"/dv-1/transfer", func(w http.ResponseWriter, _ *http.Request) {
			cancelled.Store(true)
			fakeAnswer(w, 200, api.Volume{})
		})
		f.routes.HandleFunc("POST "+api.PathVolumes+"/course/backup", func(w http.ResponseWriter, _ *http.Request) {
			fakeAnswer(w, 202, api.Volume{ID: "dv-1", Name: "course", Transfer: &api.Transfer{Kind: "backup", Began: fakeNow, Automatic: automatic}})
		})
		f.routes.HandleFunc("GET "+api.PathVolumes+"/dv-1", func(_ http.ResponseWriter, r *http.Request) {
			interrupt()
			<-r.Context().Done()
		})
		code, _, stderr := runWith(ctx, t, f, "volume", "backup", "course")
		if code != ExitInterrupted || cancelled.Load() == automatic || strings.Contains(stderr, "goes on") != automatic {
			t.Errorf("automatic %v: cancelled %v, exit code %d:\n%s", automatic, cancelled.Load(), code, stderr)
		}
	}
}

func TestRestoreByNameSaysWhichBackupItTakes(t *testing.T) {
	for site, want := range map[string]string{
		"c1": "taking backup bbbbbbbb of studio/course, made 2026-11-23T08:00Z\n",
		"c2": "taking backup bbbbbbbb of studio/course, made 2026-11-23T08:00Z by another installation (c2)\n",
	} {
		f := newFakeAPI(t, "c1")
		f.routes.HandleFunc("GET "+api.PathBackups, func(w http.ResponseWriter, _ *http.Request) {
			fakeAnswer(w, 200, api.List[api.Backup]{Items: []api.Backup{
				{ID: "aaaaaaaaaaaa", Project: "studio", Volume: "course", Site: "c1", Time: fakeNow.AddDate(0, 0, -1)},
				{ID: "bbbbbbbbbbbb", Project: "studio", Volume: "course", Site: site, Time: fakeNow},
			}})
		})
		if code, _, stderr := runWith(t.Context(), t, f, "volume", "restore", "course", "again"); code != 0 || !strings.Contains(stderr, want) {
			t.Errorf("exit code %d, and no %q in:\n%s", code, want, stderr)
		}
	}
}
