package wording

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/api"
)

func TestTheAgeOfAnImageNeverPassesForUpToDate(t *testing.T) {
	now := time.Date(2027, 6, 1, 0, 0, 0, 0, time.UTC)
	ago := func(days int) time.Time { return now.AddDate(0, 0, -days) }
	missing := []api.PackageUpdate{{Name: "linux-image-amd64", Kernel: true}, {Name: "curl"}, {Name: "libc6"}, {Name: "ssh"}}
	for want, g := range map[string]api.UpdateGroup{
		"vcn has not looked for updates since":                                          {Updates: api.NodeUpdates{Checked: ago(300)}},
		"no update was missing 2 days ago":                                              {Updates: api.NodeUpdates{Checked: ago(2)}},
		"no update was missing 90 days ago; the last build has failed":                  {Updates: api.NodeUpdates{Checked: ago(90)}, BuildFailure: "404"},
		"vcn has not looked for updates since; a later edition is not compared yet":     {Updates: api.NodeUpdates{Checked: ago(300), Uncompared: true}},
		"updates are not known, because its builder could not read the package sources": {},
		"6 updates missing (the kernel, curl, libc6, 3 more), the oldest for 40 days":   {Updates: api.NodeUpdates{Checked: now, Packages: missing, More: 2, Kernel: true, Since: ago(40)}},
		"1 update missing (ssh), the oldest for 9 days; vcn last looked for more 9 days ago; new disks get the image that the frontend serves": {
			Updates: api.NodeUpdates{Checked: ago(9), Packages: missing[3:], Since: ago(9)}, Netboot: true},
	} {
		g.Updates.Built = ago(300)
		if got := ImageAge(g, now); got != "image built 300 days ago; "+want {
			t.Errorf("it says %q, want %q", got, want)
		}
	}
}

func TestASummaryStaysShortAndTheQuestionNamesAll(t *testing.T) {
	c := api.ClusterUpdates{Groups: []api.UpdateGroup{{Nodes: []string{"frontend"}}}}
	for i := range 100 {
		own := api.NodeAdditions{Known: true, Items: []api.Addition{{Kind: api.AdditionAdded, Name: fmt.Sprint("/opt/", i)}}}
		c.Groups = append(c.Groups, api.UpdateGroup{Nodes: []string{fmt.Sprint("compute-", i)}, Additions: own})
	}
	if lines := AdditionLines(c); len(lines) != summaryLinesMax+1 || lines[summaryLinesMax] != "96 other nodes: not listed here" {
		t.Errorf("%q", lines)
	}
	if lines := UpdateLines(c, time.Time{}); len(lines) != 1 {
		t.Errorf("nodes of one image take %q", lines)
	}
	want := []string{"Lost from compute-99: /opt/99 (added).", "Additions of frontend: not known; nodes tell them soon after their start, from the roll base 1.6 on."}
	if lines := DroppedLines(c); len(lines) != 101 || !slices.Equal(lines[99:], want) {
		t.Errorf("%q", lines)
	}
}
