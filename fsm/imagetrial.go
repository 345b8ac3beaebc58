package fsm

import (
	"slices"
	"strings"
	"time"
)

// Asked reports whether the record knows that a project has tried the image. Without a project it
// reports whether the image is kept as an operator's.
func (i *Image) Asked(project string) bool {
	if project == "" {
		return !i.Trial
	}
	return slices.Contains(i.TriedBy, project)
}

// noteAsker records who asks for an image without a reservation, and reports whether that is news.
// With made the image would not be there without this request, and with built a build begins for it.
func (t *tx) noteAsker(img *Image, project string, made, built bool) bool {
	if t.rules < formatThirdRelease {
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
func (r reader) young(img *Image, now time.Time) bool {
	if !img.Trial {
		return now.Sub(img.Wanted) < ClosedLife
	}
	later := 0
	for other := range scan[Image](r, tabImages, "id", "") {
		if other.Trial && other.Project == img.Project && other.Wanted.After(img.Wanted) {
			later++
		}
	}
	return later < TrialsKept && now.Sub(img.Wanted) < TrialLife
}

// clipOutput returns what the state keeps of the output in a report.
func (t *tx) clipOutput(s string) string {
	if t.rules < formatThirdRelease {
		return ""
	}
	return strings.ToValidUTF8(s[max(0, len(s)-OutputBytesMax):], "")
}
