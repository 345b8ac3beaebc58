package daemon

import (
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
	"vcn/cluster"
	"vcn/daemon/machine"
	"vcn/daemon/rescue"
	"vcn/rolls"
)

// damageLog flips a bit in the header of each page of a stopped host's Raft log, and returns the file and its new content.
func (s *site) damageLog(n int) (path, content string) {
	path = filepath.Join(s.config(n).DataDir, "raft", "raft.db")
	db, err := os.ReadFile(path)
	s.must(err)
	for at := 2 * os.Getpagesize(); at < len(db); at += os.Getpagesize() {
		db[at] ^= 1
	}
	s.must(os.WriteFile(path, db, 0o600))
	return path, string(db)
}

func (s *site) wantDamagedLogKept(n int, content string) {
	s.t.Helper()
	found, _ := filepath.Glob(filepath.Join(s.config(n).DataDir, "raft.damaged-*", "raft.db")) // the pattern is well formed
	if len(found) != 1 {
		s.t.Fatalf("the damaged log is in %q", found)
	}
	if kept, err := os.ReadFile(found[0]); string(kept) != content {
		s.t.Errorf("%s is not the damaged log (%v)", found[0], err)
	}
}

func TestAVoterWithADamagedLogNamesItAndResyncCuresIt_Slow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	for n := 2; n <= 3; n++ {
		s.join(n)
		s.start(n)
	}
	s.until("three hosts vote", func() error { return missing(s.voters() == 3) })
	s.until("the host knows the others", func() error { return missing(len(cluster.RememberedServers(s.config(3).DataDir)) == 3) })
	s.stop(3)
	path, content := s.damageLog(3)

	d := &Daemon{cfg: s.config(3), id: s.identity(3), log: slog.New(slog.DiscardHandler), machine: &machine.Machine{}}
	d.catalog, _ = rolls.Builtin() // start checks the error
	s.must(d.admit(t.Context()))
	if err := d.build(); !errors.Is(err, cluster.ErrDamaged) || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "vcnd resync") {
		t.Fatalf("the start ends with %v", err)
	}
	s.runCommand(3, "vcnd resync")
	s.wantDamagedLogKept(3, content)
	s.start(3)
	s.until("the host votes again", func() error { return missing(controlMembers{s.hosts[3].node}.Voters() == 3) })
	s.until("the states are equal", func() error { return missing(s.stateText(3) == s.stateText(2)) })
}

func TestTheOnlyHostKeepsItsDamagedLogAndIsToldToRestore_Slow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	token := s.createToken(api.TokenRequest{Kind: api.TokenOperator})
	snapshot := s.saveSnapshot("state.snap")
	s.stop(1)
	path, content := s.damageLog(1)

	err := rescue.Resync(t.Context(), s.config(1), io.Discard)
	if _, gone := os.Stat(path); err == nil || !strings.Contains(err.Error(), "vcnd restore") || gone != nil {
		t.Fatalf("the resync ends with %v, and the log with %v", err, gone)
	}
	plan, _ := s.planRestore(snapshot, path+" is damaged")
	s.must(plan.Do())
	s.wantDamagedLogKept(1, content)
	s.start(1)
	s.awaitToken(token, true)
}
