package remote

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/treecopy"
	"vcn/rolls/guestapi"
)

func TestVolumeIsShortenedOnlyIfNothingCanBeLost(t *testing.T) {
	const volume = "a-run-abcdef"
	booked := time.Date(2030, 1, 15, 0, 0, 0, 0, time.UTC)
	for doubt, change := range map[string]func(*follower, *api.Volume){
		"":                           func(*follower, *api.Volume) {},
		"the run has failed":         func(f *follower, _ *api.Volume) { f.result.State = api.RunFailed },
		"the run has timed out":      func(f *follower, _ *api.Volume) { f.result.State = api.RunTimedOut },
		"the frontend was not asked": func(f *follower, _ *api.Volume) { f.fetched.Surveyed = false },
		"a new file is left":         func(f *follower, _ *api.Volume) { f.fetched.Left = []string{"answer"} },
		"a result is missing":        func(f *follower, _ *api.Volume) { f.fetched.Missing = []string{"out"} },
		"other dates need it":        func(f *follower, _ *api.Volume) { f.r.Series = "s" },
		"it is the owner's":          func(f *follower, _ *api.Volume) { f.r.Spec.Run.Upload = "another" },
		"it is kept for ever":        func(_ *follower, v *api.Volume) { v.Expires = nil },
		"it is kept for a week":      func(_ *follower, v *api.Volume) { v.Expires = new(booked.AddDate(0, 0, -7)) },
		"it was booked elsewhere":    func(f *follower, _ *api.Volume) { f.Dir = t.TempDir() },
	} {
		f := &follower{RunOptions: RunOptions{Dir: t.TempDir()}, fetched: treecopy.Results{Surveyed: true}}
		f.r.Spec = api.Spec{Run: &api.Run{Upload: volume}, Volumes: []api.VolumeMount{{Name: volume, Mount: api.HomeMount}}}
		f.result.State = api.RunSucceeded
		if err := treecopy.RecordExpiry(f.Dir, volume, booked); err != nil {
			t.Fatal(err)
		}
		v := api.Volume{Name: volume, Expires: &booked}
		if change(f, &v); f.mayShorten(v) != (doubt == "") {
			t.Errorf("with the doubt %q it is shortened: %t", doubt, f.mayShorten(v))
		}
	}
}

func TestOutputOfJobsStaysOffStandardOutput(t *testing.T) {
	var stdout, stderr strings.Builder
	f := &follower{app: &app.App{Stdout: &stdout, Stderr: &stderr, Flags: app.GlobalFlags{Output: app.OutputTable}}}
	f.showEvent(guestapi.RunEvent{Output: []byte("42\n")})
	f.showEvent(guestapi.RunEvent{Job: &guestapi.JobOutput{ID: "7_1", Lines: []byte("\x1b[1mone\x1b[0m\r\n10%\r20%\r")}})
	if stdout.String() != "42\n" || stderr.String() != "job 7_1| one\njob 7_1| 20%\n" || f.shown != 3 {
		t.Errorf("standard output has %q, and standard error %q", &stdout, &stderr)
	}
}
