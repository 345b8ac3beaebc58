package api

import (
	"fmt"
	"time"
)

// Recovery describes a site whose control state was restored, and is not yet merged with what its hosts know.
type Recovery struct {
	From  time.Time `json:"from" doc:"the time that the restored state shows"`
	Since time.Time `json:"since" doc:"when it was restored"`

	Awaited []string `json:"awaited,omitempty" doc:"hosts that are up and have not answered yet; nothing is merged before they have"`
	Absent  []string `json:"absent,omitempty" doc:"hosts that are down; doctor --fix goes on without them, so they must be switched off"`
	Causes  []string `json:"causes,omitempty" doc:"why some of these hosts cannot answer, each as HOST: CAUSE"`

	Differences     []Difference `json:"differences,omitempty"`
	MoreDifferences int          `json:"moreDifferences,omitempty" doc:"how many are left out"`

	AllowedBy string `json:"allowedBy,omitempty" doc:"who has run doctor --fix"`
	Problem   string `json:"problem,omitempty" doc:"why the recovery does not go on"`
}

// Difference is something that has changed since the time that a restored state shows.
type Difference struct {
	Kind    string `json:"kind" doc:"such as cluster, volume, project or token"`
	Project string `json:"project,omitempty"`
	Name    string `json:"name"`
	Found   string `json:"found" doc:"what differs"`
	Action  string `json:"action" doc:"what doctor --fix will do, or what vcn has done already"`
}

// Lines returns one line for each difference.
func (r Recovery) Lines() (lines []string) {
	for _, d := range r.Differences {
		name := d.Name
		if d.Project != "" && d.Kind != "project" {
			name = d.Project + "/" + name
		}
		lines = append(lines, fmt.Sprintf("%s %s: %s → %s", d.Kind, name, d.Found, d.Action))
	}
	if r.MoreDifferences > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", r.MoreDifferences))
	}
	return lines
}
