package daemon

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/rescue"
)

// The note of the first token, and the same with one bit flipped.
const (
	goodNote    = "made by vcnd init"
	corruptNote = "Made by vcnd init"
)

func TestADivergedPeerIsFoundAndTheRemedyRepairsIt_Slow(t *testing.T) {
	const odd = 3
	s := newSite(t)
	s.start(1)
	for n := 2; n <= 3; n++ {
		s.join(n)
		s.start(n)
	}
	s.until("three hosts vote", func() error { return missing(s.voters() == 3) })
	s.until("three hosts are known", func() error { return missing(len(s.hosts[odd].state.View().Hosts()) == 3) })
	s.stop(odd)
	s.corruptLog(odd)
	s.start(odd)
	s.restartLeader() // the next one compares without waiting for the hour
	endLoad := s.load()

	var found []api.Finding
	operator := s.client(1, 2)
	wantFindings := func(count int) error {
		all, err := operator.Findings(t.Context(), client.DoctorQuery{})
		found = slices.DeleteFunc(all, func(f api.Finding) bool { return f.Kind != api.FindingDiverged })
		if err != nil || len(found) != count {
			return fmt.Errorf("the doctor finds %+v (%v)", found, err)
		}
		return nil
	}
	s.until("the divergence is found", func() error {
		if err := wantFindings(1); err != nil {
			return err
		}
		return missing(found[0].Host != "") // all three were compared
	})
	endLoad()
	finding := found[0]
	if finding.Host != "h3" || !strings.HasSuffix(finding.Problem, " tokens") {
		t.Fatalf("the doctor finds %+v", finding)
	}

	_, commands, _ := strings.Cut(finding.Remedy, "run on it: ")
	for command := range strings.SplitSeq(commands, "; ") {
		s.runCommand(odd, command)
	}
	s.until("the host votes again", func() error { return missing(controlMembers{s.hosts[odd].node}.Voters() == 3) })
	s.until("the finding ends", func() error { return wantFindings(0) })
	s.until("the states are equal", func() error { return missing(s.stateText(odd) == s.stateText(2)) })
	kept, err := os.ReadFile(filepath.Join(s.config(odd).DataDir, "raft.old", "raft.db"))
	if !strings.Contains(string(kept), corruptNote) {
		t.Errorf("the dropped state is not kept (%v)", err)
	}
}

// corruptLog changes an entry in the log of a stopped host, which has not sealed it. So no restart repairs it.
func (s *site) corruptLog(n int) {
	path := filepath.Join(s.config(n).DataDir, "raft", "raft.db")
	log, err := os.ReadFile(path)
	s.must(err)
	if !strings.Contains(string(log), goodNote) {
		s.t.Fatalf("%s does not hold %q", path, goodNote)
	}
	s.must(os.WriteFile(path, []byte(strings.ReplaceAll(string(log), goodNote, corruptNote)), 0o600))
}

func (s *site) restartLeader() {
	s.until("a host leads", func() error {
		for n, h := range s.hosts {
			if h.node.IsLeader() {
				s.stop(n)
				s.start(n)
				return nil
			}
		}
		return missing(false)
	})
}

// runCommand does on host n what a command of a remedy does.
func (s *site) runCommand(n int, command string) {
	switch command {
	case "systemctl stop vcnd":
		s.stop(n)
	case "vcnd resync":
		s.until(command, func() error { return rescue.Resync(s.t.Context(), s.config(n), io.Discard) })
	case "systemctl start vcnd":
		s.start(n)
	default:
		s.t.Fatalf("the remedy has the unknown command %q", command)
	}
}

func (s *site) stateText(n int) string {
	var text strings.Builder
	s.must(s.hosts[n].state.View().WriteSnapshot(&text))
	return text.String()
}
