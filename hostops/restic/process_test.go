package restic

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// standIn puts a shell script in the place of restic.
func standIn(t *testing.T, script string) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "restic"), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestResticIsTheFirstVictimWhenMemoryRunsOut(t *testing.T) {
	standIn(t, `echo "$(cat /proc/$$/oom_score_adj) $# $2"`)
	out, err := Repository{}.output(t.Context(), "snapshots", `a "b" $c`)
	if want := "1000 2 a \"b\" $c\n"; string(out) != want || err != nil {
		t.Errorf("its score and arguments are %q, %v; want %q", out, err, want)
	}
}

func TestAKilledResticNamesTheLikelyCause(t *testing.T) {
	standIn(t, `case $1 in
unlock) ;;
snapshots) echo '[{"id":"12345678","tags":["size=4096","sparse"]}]' ;;
*) echo "loading the index" >&2; kill -KILL $$ ;;
esac`)
	var r Repository
	_, saved := r.saveFile(t.Context(), stateFileName, time.Now(), tagState, make([]byte, 1<<20)) // more than the pipe holds
	for command, err := range map[string]error{"backup": saved, "dump": r.Load(t.Context(), "12345678", nil), "prune": r.Prune(t.Context())} {
		if !errors.Is(err, errKilled) || !strings.HasPrefix(err.Error(), "restic "+command+": it was killed, most likely because the host ran out of memory") {
			t.Errorf("%s ends with %v", command, err)
		}
	}
}
