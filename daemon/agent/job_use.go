package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"time"

	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// With its last jobs, the agent asks a frontend what they have held. It hands the leader all figures each time, and the
// leader stores those that have risen. So nothing is lost or counted twice when hosts, leaders or the state change.

const (
	// useEvery is the time between two records while the figures keep rising. Figures that have come to rest go at once.
	useEvery = 10 * time.Minute
	// useRepeat is when unchanged figures are sent again, for a state that was restored meanwhile.
	useRepeat = time.Hour
	// useFiguresPerMinute bounds what one cluster adds to the log.
	useFiguresPerMinute = 100
)

// useState is what is known of the use of one frontend's jobs.
type useState struct {
	unable     bool // its vcn-guest is older than the command
	read, sent model.JobUse
	sentAt     time.Time
	pause      time.Duration // after sentAt, for the size of that record
}

// followUse asks a frontend that runs. After a failure the next question makes up for it.
func (a *Agent) followUse(ctx context.Context, n model.NodeWork, s *useState) {
	if s.unable {
		return
	}
	use, err := a.askUse(ctx, n, "use")
	if err == nil && s.note(use) {
		if err = a.sendUse(ctx, use); err == nil {
			s.pause = time.Duration(countChanges(s.sent, use)) * time.Minute / useFiguresPerMinute
			s.sent, s.sentAt = use, time.Now()
		}
	}
	if err != nil {
		exit, exited := errors.AsType[*exitError](err)
		s.unable = exited && exit.code == guestapi.ExitUsage
		a.log.Debug("cannot record the use of jobs", "reservation", n.Reservation, "err", err)
	}
}

// note takes a frontend's answer, and reports whether it is time to send it.
func (s *useState) note(use model.JobUse) bool {
	atRest, since := countChanges(s.read, use) == 0, time.Since(s.sentAt)
	s.read = use
	switch {
	case len(use.Figures) == 0, since < s.pause:
		return false
	case countChanges(s.sent, use) == 0:
		return since >= useRepeat
	}
	return atRest || since >= useEvery
}

// countChanges returns how many figures of use are not in old.
func countChanges(old, use model.JobUse) (count int) {
	if old.Meter != use.Meter {
		return len(use.Figures)
	}
	known := map[[2]int]model.JobFigure{}
	for _, f := range old.Figures {
		known[[2]int{f.Day, f.UID}] = f
	}
	for _, f := range use.Figures {
		if !reflect.DeepEqual(f, known[[2]int{f.Day, f.UID}]) {
			count++
		}
	}
	return count
}

func (a *Agent) sendUse(ctx context.Context, use model.JobUse) error {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	return a.cfg.Jobs.RecordJobUse(ctx, use)
}

// useBytesMax bounds a frontend's answer. The state checks the days, accounts and amounts in it.
const useBytesMax = 200 * guestapi.JobUseFiguresMax

// askUse returns a frontend's answer to a command of its job history.
func (a *Agent) askUse(ctx context.Context, n model.NodeWork, command string) (model.JobUse, error) {
	ctx, cancel := context.WithTimeout(ctx, jobsTimeMax)
	defer cancel()
	out, err := a.inGuest(ctx, n, nil, guestapi.JobHistory.Path(), command)
	if err != nil {
		return model.JobUse{}, err
	}
	var answer guestapi.JobUse
	if err := json.Unmarshal([]byte(out[:min(len(out), useBytesMax)]), &answer); err != nil {
		return model.JobUse{}, fmt.Errorf("the use of jobs cannot be read: %s", words(err.Error()))
	}
	use := model.JobUse{Reservation: n.Reservation, Meter: answer.Meter}
	for _, f := range answer.Figures[:min(len(answer.Figures), model.JobUseFiguresMax)] {
		seconds := model.JobSeconds{Cores: f.CPUSeconds, MemoryMiB: f.MemoryMiBSeconds, Devices: f.GPUSeconds}
		use.Figures = append(use.Figures, model.JobFigure{Day: f.Day, UID: f.UID, JobSeconds: seconds})
	}
	return use, nil
}
