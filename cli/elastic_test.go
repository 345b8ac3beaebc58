package cli

import (
	"testing"

	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

func TestShowSaysWhenAWaitingJobGetsItsWorkers(t *testing.T) {
	h := newRealHost(t)
	reserve := "reserve --project studio --rolls slurm --key " + h.file(t, "key.pub", controltest.Key)
	h.says(t, reserve+" lab --for 8h --workers 2 --up-to 1", app.ExitUsage, `--up-to: "1": want at least its count of 2`)
	h.says(t, reserve+" lab --for 8h --workers 0 --up-to 8", app.ExitOK)
	h.says(t, reserve+" other --for 1h --workers 44", app.ExitOK)
	h.Settle()
	h.says(t, "change lab --up-to 9 --dry-run", app.ExitOK, `upTo +8 +9`)
	h.ReportNodes(func(o *model.Object) { o.Queue = "jobs 1 1 0 0 0 600\njobs 1 5 0 0 0 600" })
	if _, err := h.Control.Step(t.Context()); err != nil {
		t.Fatal(err)
	}
	h.says(t, "show lab", app.ExitOK, "from 0 to 8 workers", "Waiting: +1 job for 1 worker and 10m: a worker is starting",
		"Waiting: +1 job for 5 workers and 10m: 5 more workers from .*: hosts are booked until then", "^compute-0 .*extra, until")
	h.says(t, "keep lab", app.ExitOK, "lab is in use, and will not be parked")
}

func TestSimulateSaysWhichRefusedRequestsMoreHostsWouldServe(t *testing.T) {
	h := newRealHost(t)
	reserve := "reserve --project studio --for 1h --workers 30 --key " + h.file(t, "key.pub", controltest.Key)
	h.says(t, reserve+" first", app.ExitOK)
	h.says(t, reserve+" second", app.ExitNoFit)
	h.says(t, "waste", app.ExitOK, `cores .* 31.0 +core hours`)
	h.says(t, "waste --refused", app.ExitOK, `studio +second .* 1h +30 × 1 core`)
	h.says(t, "waste --weeks 14", app.ExitUsage, "1 to 13")
	h.says(t, "simulate --compare scale=2", app.ExitOK, `refused in reality +1 +1\n +served here +0, with 0.0 core hours +1, with 31.0 core hours`)
}
