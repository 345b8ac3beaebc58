package slurmqueue

import (
	"slices"
	"strings"
	"testing"
)

// small-0 has an open-ended job, and one that an admin has given ten hours. small-2 is drained, and small-3 is kept.
func TestWorkersAreReportedWithTheEndsOfTheirJobs(t *testing.T) {
	s := limitedCluster(t)
	s.waiting = nil
	wantQueue(t, s, "busy small-[0-1,3]", "out small-2", "open small-0", "until 1799528566 small-1", "until 1799563365 small-0")
}

func TestAnOpenEndedJobThatIsGivenALimitHasAnEnd(t *testing.T) {
	open := slices.Collect(strings.Lines(fixture(t, "limits/squeue.txt")))[1]
	s := newSnapshot(t, limitsTime, with(open, map[int]string{colTimeLimit: "10:00:00", colEnd: "1799563365"}), "")
	wantQueue(t, s, "until 1799563365 small-0")
}

func TestAJobThatStartsWhileTheQueueIsReadGetsNoSecondWorker(t *testing.T) {
	s := emptyCluster(t, submitted(t, "-t 0"))
	s.workers[0].states = []string{"MIXED"}
	wantQueue(t, s, "jobs 1 1 1 512 0 0")
}

func TestASuspendedJobKeepsItsWorker(t *testing.T) {
	job := with(submitted(t, "-t 3-0"), map[int]string{colState: "S", colNodes: "w-0", colEnd: "1799520000", colTimeLeft: "1:00:00"})
	wantQueue(t, newSnapshot(t, emptyTime, job, "NodeName=w-0 State=IDLE\n"), "busy w-0", "until 1799531400 w-0")
}

func TestOnlyWorkersThatAreGivenUpAreOut(t *testing.T) {
	for fields, want := range map[string]string{
		"IDLE+DRAIN Reason=Kill task failed [root@1]":         "out w-0",
		"DOWN+NOT_RESPONDING Reason=Not responding [slurm@1]": "out w-0",
		"IDLE+FAIL Reason=disk [root@1]":                      "out w-0",
		"MIXED+DRAIN Reason=disk [root@1]":                    "busy w-0",
		"IDLE+COMPLETING+DRAIN Reason=disk [root@1]":          "busy w-0",
		"IDLE+DRAIN Reason=Keep: State=odd [root@1]":          "busy w-0",
		"DOWN+DRAIN Reason=vcn: powered off [root@1]":         "busy w-0",
		"UNKNOWN+DRAIN Reason=disk [root@1]":                  "busy w-0",
		"DOWN+REBOOT_ISSUED Reason=reboot issued [root@1]":    "busy w-0",
		"UNKNOWN+NOT_RESPONDING":                              "",
		"IDLE+MAINTENANCE+RESERVED":                           "",
		"FUTURE+DRAIN Reason=disk [root@1]":                   "",
	} {
		t.Run(fields, func(t *testing.T) { wantQueue(t, newSnapshot(t, emptyTime, "", "NodeName=w-0 State="+fields), want) })
	}
}
