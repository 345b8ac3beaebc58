package fsm

import (
	"slices"
	"strings"
	"time"

	"vcn/fsm/model"
)

// noteAsker records who asks for an image without a reservation, and reports whether that is news.
// With made the image would not be there without this request, and with built a build begins for it.
func (t *tx) noteAsker(img *model.Image, project string, made, built bool) bool {
	if !t.has(trialBuilds) {
		return false
	}
	news := !img.Asked(project)
	if news && project != "" {
		img.TriedBy = append(slices.Clone(img.TriedBy), project)
		slices.Sort(img.TriedBy)
	}
	if img.Trial = project != "" && (img.Trial || made); img.Trial && built {
		img.Wanted = t.now
	}
	return news
}

// young reports whether an image is kept even if no reservation names it. A project's later trials
// push its earlier ones out, so that trials cannot fill the hosts' disks.
func (r reader) young(img *model.Image, now time.Time) bool {
	if !img.Trial {
		return now.Sub(img.Wanted) < model.ClosedLife
	}
	later := 0
	for other := range scan[model.Image](r, tabImages, "id", "") {
		if other.Trial && other.Project == img.Project && other.Wanted.After(img.Wanted) {
			later++
		}
	}
	return later < model.TrialsKept && now.Sub(img.Wanted) < model.TrialLife
}

// clipOutput returns what the state keeps of the output in a report.
func clipOutput(s string) string {
	return strings.ToValidUTF8(s[max(0, len(s)-model.OutputBytesMax):], "")
}
