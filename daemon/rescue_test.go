package daemon

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/rescue"
	"vcn/daemon/snapshots"
)

// saveSnapshot writes the state of h1 to a file.
func (s *site) saveSnapshot(name string) (path string) {
	file, err := s.hosts[1].keeper.Make()
	s.must(err)
	path = filepath.Join(s.dir, name)
	s.must(os.WriteFile(path, file, 0o600))
	return path
}

// planRestore is "vcnd restore --older" on h1 up to its question. What it prints must have all the parts.
func (s *site) planRestore(path string, parts ...string) (*rescue.Plan, string) {
	s.t.Helper()
	var plan *rescue.Plan
	s.until("plan a restore", func() (err error) {
		plan, err = rescue.PlanRestore(s.t.Context(), s.config(1), path, rescue.RestoreOptions{Older: true})
		return err
	})
	var text strings.Builder
	plan.Describe(&text)
	for _, part := range parts {
		if !strings.Contains(text.String(), part) {
			s.t.Fatalf("vcnd restore does not say %q:\n%s", part, &text)
		}
	}
	return plan, text.String()
}

func TestRestorePointsToARecoveryThatKeepsTheNewerState_Slow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	old := s.saveSnapshot("old.snap") // it does not know h2 and h3
	s.startThreeVoters()
	later := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	file, err := s.hosts[3].keeper.Make()
	s.must(err)
	s.must(s.hosts[3].copies.Save(file))
	s.stop(2)
	s.stop(1)

	_, text := s.planRestore(old, "in the Raft log of h1, h3.", "may have a newer state: h2.", ".vcnsnapshot on h3.", `"vcnd recover" on h`)
	n, err := strconv.Atoi(regexp.MustCompile(`"vcnd recover" on h(\d)`).FindStringSubmatch(text)[1])
	s.must(err)
	t.Log(text)
	if n == 3 {
		s.stop(3)
	}
	plan, err := rescue.PlanRecovery(t.Context(), s.config(n), rescue.RecoverOptions{})
	s.must(err)
	s.must(plan.Do())
	s.start(n)
	s.until("the host leads", func() error { return missing(s.hosts[n].state.View().Era() == 1) })
	s.awaitToken(later, true)
}

func TestRestoreSavesTheNewerStateAndSurvivesADamagedLog_Slow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	old := s.saveSnapshot("old.snap")
	later := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	newer := s.saveSnapshot("newer.snap")
	s.stop(1)

	plan, text := s.planRestore(old, newer+" on this host", "before-restore-")
	s.must(plan.Do())
	saved := regexp.MustCompile(`\S+before-restore-\d+\.vcnsnapshot`).FindString(text)
	if got := snapshots.ListBeforeRestore(s.config(1).DataDir); len(got) != 1 || got[0] != saved {
		t.Errorf("the host tells the doctor of %q, want %s", got, saved)
	}
	if _, text := s.planRestore(saved); strings.Contains(text, "Warning") {
		t.Errorf("the newest state gets a warning:\n%s", text)
	}

	path := filepath.Join(s.config(1).DataDir, "raft", "raft.db")
	db, err := os.ReadFile(path)
	s.must(err)
	copy(db[2*os.Getpagesize():], bytes.Repeat([]byte{0xff}, len(db))) // only the headers stay
	s.must(os.WriteFile(path, db, 0o600))
	plan, _ = s.planRestore(saved, "Raft log cannot be read")
	s.must(plan.Do())
	s.start(1)
	s.awaitToken(later, true)
}
