package webui

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
)

// Bounds of the notices about nodes: the table has the rest.
const (
	nodeNoticesMax = 4
	noticeNamesMax = 8
)

// nodeNotice is something that is true of some nodes of a cluster.
type nodeNotice struct {
	Class  string // of the notice: bad, warn or none
	Text   string
	Larger string // the address of the form that gives a full disk more room
	nodes  []string
}

// Nodes names the first nodes.
func (n nodeNotice) Nodes() string {
	if more := len(n.nodes) - noticeNamesMax; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(n.nodes[:noticeNamesMax], ", "), more)
	}
	return strings.Join(n.nodes, ", ")
}

// nodeNotices says which nodes lack the latest change or take no jobs, and which have full disks. The worst come first.
func nodeNotices(r api.Reservation) []nodeNotice {
	var all []nodeNotice
	add := func(class string, of func(api.Node) string) {
		for _, n := range r.Nodes {
			text := of(n)
			if i := slices.IndexFunc(all, func(o nodeNotice) bool { return o.Text == text }); i >= 0 {
				all[i].nodes = append(all[i].nodes, n.Name)
			} else if text != "" && len(all) < nodeNoticesMax {
				all = append(all, nodeNotice{Class: class, Text: text, nodes: []string{n.Name}})
			}
		}
	}
	config := func(state, text string) func(api.Node) string {
		return func(n api.Node) string {
			if n.Config != state {
				return ""
			}
			return text + " (" + n.ConfigMessage + ")"
		}
	}
	add("bad", config(api.ConfigFailed, "the latest change has failed here, and is tried again"))
	add("warn", func(n api.Node) string {
		if n.TakesNoJobs == "" {
			return ""
		}
		return "no job starts here: " + n.TakesNoJobs
	})
	add("warn", func(n api.Node) string { return n.DiskWarning })
	for _, n := range r.Nodes {
		if i := slices.IndexFunc(all, func(o nodeNotice) bool { return o.Text == n.DiskWarning }); i >= 0 {
			all[i].Larger = largerForNode(r, n)
		}
	}
	add("", config(api.ConfigUpdating, "the latest change is still on its way"))
	add("", config(api.ConfigDeferred, "it gets the latest change later"))
	return all
}

// liveUsers keeps the notices about nodes up to date on the page of a course's people.
func (s *Server) liveUsers() http.HandlerFunc {
	return s.live("course-people", func(r *http.Request, v *visit) (any, error) {
		c, _, err := v.Reservation(r.Context(), r.PathValue("id"), 0, 0)
		return courseAt{Cluster: c}, err
	}, func(ctx context.Context, r *http.Request, v *visit, index uint64) (uint64, error) {
		return (&meter{}).follow(ctx, r, v, index)
	})
}
