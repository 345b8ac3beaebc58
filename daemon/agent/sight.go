package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// A look that cannot read a part of the host is void. The iSCSI target is the exception: nodes and networks do not
// depend on its word, so after a while the host goes on without it. It then changes no volume, and confirms nothing
// new about one, because a volume that is reported as ready is the proof of a fence.

const (
	// blindAfter is how long a host that cannot be observed may hope.
	blindAfter = 2 * time.Minute
	// targetAnswerMax bounds how long the target holds up a look.
	targetAnswerMax = 10 * time.Second
	// targetWaitMax is enough to replace a target that hangs, and is well below blindAfter.
	targetWaitMax = 30 * time.Second

	waitsForTarget = "the iSCSI target of its host does not answer"
)

// errTarget marks the error of a look that has read all but the exports.
var errTarget = errors.New("the iSCSI target does not answer")

// sight is what the agent remembers of its looks. Agent.mu guards it.
type sight struct {
	at      time.Time // when the host was last observed; at first, the start
	fault   error     // of the last look
	exports map[string]hostops.ExportStatus
	// targetSilent is since when the target has answered no look; zero if it has answered the last.
	targetSilent time.Time
	objects      []model.Object // that the last look has found
}

// Blind says whether this host has not been able to see what it runs for a
// while: its hypervisor or its store is gone. What it last reported is no
// longer true then, and it should get no work.
func (a *Agent) Blind() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.sight.at) > blindAfter
}

// faultCharsMax keeps the text of Unobserved small enough for gossip.
const faultCharsMax = 200

// Unobserved says why the last look at the host has failed, or "".
func (a *Agent) Unobserved() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.sight.fault == nil {
		return ""
	}
	return fmt.Sprintf("%.*s", faultCharsMax, a.sight.fault)
}

// look reads the host. It needs the exports if exact is set: a recovery judges by their generations.
func (a *Agent) look(ctx context.Context, as model.Assignment, exact bool) (seen, error) {
	began := time.Now()
	s, err := a.readHost(ctx, as)
	a.mu.Lock()
	defer a.mu.Unlock()
	last := &a.sight
	switch {
	case err == nil:
		last.exports, last.targetSilent = s.exports, time.Time{}
	case !errors.Is(err, errTarget):
	case last.targetSilent.IsZero():
		last.targetSilent = began
	case !exact && time.Since(last.targetSilent) >= targetWaitMax:
		s.exports, s.staleExports, err = last.exports, true, nil
	}
	if last.fault = err; err == nil {
		last.at = time.Now()
	}
	return s, err
}

// withholdNews changes each ready disk that the last look did not report just so into one that is being worked on.
func (s sight) withholdNews(objects []model.Object) {
	reported := make(map[model.Object]bool, len(s.objects))
	for _, o := range s.objects {
		reported[o] = true
	}
	for i, o := range objects {
		isDisk := o.Kind == model.KindVolume || o.Kind == model.KindIncoming || o.Kind == model.KindOutgoing
		if isDisk && o.State == model.ObjReady && !reported[o] {
			objects[i].State, objects[i].Message = model.ObjWorking, waitsForTarget
		}
	}
}
