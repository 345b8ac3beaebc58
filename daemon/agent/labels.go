package agent

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"vcn/fsm/model"
)

const scheduledMark = "scheduled"

// formatLabel returns a label as stores keep it: PROJECT+NAME+MOVES[+scheduled].
func formatLabel(l model.DiskLabel) string {
	text := l.Project + "+" + l.Name + "+" + strconv.Itoa(l.Moves)
	if l.Scheduled {
		text += "+" + scheduledMark
	}
	return text
}

// parseLabel returns the zero label for a text that is none. It ignores fields that a later release may append.
func parseLabel(text string) model.DiskLabel {
	if fields := strings.Split(text, "+"); len(fields) >= 3 {
		if moves, err := strconv.Atoi(fields[2]); err == nil {
			return model.DiskLabel{Project: fields[0], Name: fields[1], Moves: moves, Scheduled: slices.Contains(fields[3:], scheduledMark)}
		}
	}
	return model.DiskLabel{}
}

// diffLabels labels the assigned volumes. Its actions have keys of their own and no objects, so that a label that
// cannot be written holds up no disk.
func diffLabels(in diffInput) (acts []action) {
	for _, v := range in.assign.Volumes {
		got, have := in.seen.volumes[v.ID]
		if !have || v.Label == (model.DiskLabel{}) {
			continue
		}
		id, has, want := v.ID, parseLabel(got.Label), v.Label
		if has.LeftSchedule(want.Scheduled) {
			want.Scheduled = false
		}
		// A restored state must not make a disk look older than the copies that it has left behind.
		if want.Moves = max(want.Moves, has.Moves); want == has {
			continue
		}
		text := formatLabel(want)
		acts = append(acts, action{key: "label/" + id, what: "label volume as " + text, pool: labelSteps,
			run: func(ctx context.Context, a *Agent, _ func(string)) error {
				return a.cfg.Volumes.SetLabel(ctx, id, text)
			}})
	}
	return acts
}
