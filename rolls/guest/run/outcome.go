package run

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

func joinReasons(reasons []string) string {
	return strings.Join(slices.DeleteFunc(reasons, func(reason string) bool { return reason == "" }), "; ")
}

// troubles returns what has gone wrong so far, apart from the command's status.
func (s *supervisor) troubles() (texts []string) {
	if s.LackedMemory {
		texts = append(texts, "a program was ended because the frontend ran out of memory: run it as a job, or raise --frontend-memory")
	}
	if s.FailureCount > len(s.Failures) {
		texts = append(texts, fmt.Sprintf("%d jobs failed", s.FailureCount))
	}
	return append(texts, s.Failures...)
}

func (s *supervisor) decideOutcome() {
	var reasons []string
	advice := ""
	s.State, s.ExitCode = guestapi.RunFailed, max(s.CommandExit, 1)
	switch {
	case s.Interrupted:
		s.State = guestapi.RunInterrupted
		reasons = append(reasons, "the frontend restarted while the command ran, and it was not started again")
	case s.CommandExit != 0:
		reasons = append(reasons, fmt.Sprintf("the command exited with status %d", s.CommandExit))
	case s.FailureCount == 0:
		s.State, s.ExitCode = guestapi.RunSucceeded, 0
	case s.order.IgnoreFailedJobs:
		s.State, s.ExitCode = guestapi.RunSucceeded, 0
		reasons = append(reasons, "failed jobs were ignored")
	case path.Base(s.order.Command[0]) != "sbatch": // whose status says only that a job was submitted
		advice = "if the command retries its jobs, let its status decide with --ignore-failed-jobs"
	}
	if s.Restarted && !s.Interrupted {
		reasons = append(reasons, "the frontend restarted after the command's end")
	}
	reasons = append(reasons, s.troubles()...)
	if s.log != nil {
		if err := s.log.flush(); err != nil {
			reasons = append(reasons, "some of its output is lost: "+node.Reason(err))
		}
	}
	s.Message = joinReasons(append(reasons, advice))
}
