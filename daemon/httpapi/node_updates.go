package httpapi

import (
	"context"
	"math"
	"net/http"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/caller"
)

func (s nodeRoutes) registerUpdates() {
	const path = api.PathReservations + "/{id}/updates"
	add(s, operation("getClusterUpdates", http.MethodGet, path, "What the nodes of a cluster run and lack",
		"The date of each node's image, the packages of which its latest edition has newer versions, and the additions of people that a new disk would drop.",
		200, caller.Read, http.StatusNotFound, http.StatusConflict), func(ctx context.Context, in *FindIn) (*oneOf[api.ClusterUpdates], error) {
		return s.clusterUpdates(ctx, *in)
	})
	addRequest(s, repeats(always, operation("askNodes", http.MethodPost, path+"/ask", "Ask nodes what was updated and added in them",
		"Hosts do that every ten minutes by themselves. The additions of a node are pending until it has answered. Nodes that do not run, or whose roll base is older than 1.6, are not asked.",
		202, caller.Reinstall, http.StatusNotFound)), func(ctx context.Context, in *findBodyIn, req api.AskNodesRequest) (*oneOf[api.ClusterUpdates], error) {
		r, err := ownedReservations.find(s.cfg.State.View(), callerOf(ctx), in.FindIn)
		if err == nil {
			err = s.control.AskNodes(ctx, r.ID, req)
		}
		if err != nil {
			return nil, err
		}
		return s.clusterUpdates(ctx, in.FindIn)
	})
}

func (s *Server) clusterUpdates(ctx context.Context, in FindIn) (*oneOf[api.ClusterUpdates], error) {
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, callerOf(ctx), in)
	if err != nil {
		return nil, err
	}
	return &oneOf[api.ClusterUpdates]{at(v.Index()), s.presenter(v).For(callerOf(ctx)).Updates(&r)}, nil
}

var (
	imageAge = gauge("vcn_node_image_age_seconds",
		"Age of the image from which the node's disk was made, and so of its kernel. Like the metrics of updates it comes from the leader, and is absent for parked clusters and imported images.", "cluster", "project", "node")
	updatesMissing   = gauge("vcn_node_updates_missing", "Packages of which the latest edition of the node's image has newer versions than the node.", "cluster", "project", "node")
	updatesAge       = gauge("vcn_node_updates_missing_seconds", "Time since the oldest update that the node lacks became known; 0 if it lacks none.", "cluster", "project", "node")
	updatesUnchecked = gauge("vcn_node_updates_unchecked_seconds", "Time since vcn last looked for updates of the node's image; infinite if no build could.", "cluster", "project", "node")
)

// updateFamilies reads the age of the running nodes that who may see.
func updateFamilies(v *fsm.View, who caller.Caller, now time.Time) (out families) {
	since := func(t time.Time, ifZero float64) float64 {
		if t.IsZero() {
			return ifZero
		}
		return max(now.Sub(t).Seconds(), 0)
	}
	for r := range v.EachReservation() {
		if !r.Running() || !who.Reaches(r.Project) {
			continue
		}
		for i := range r.Nodes {
			u, labels := v.Updates(&r.Nodes[i]), []string{r.Name, r.Project, r.Nodes[i].Name}
			if u.Built.IsZero() {
				continue
			}
			out.add(imageAge, since(u.Built, 0), labels...)
			out.add(updatesMissing, float64(u.Count()), labels...)
			out.add(updatesAge, since(u.Since, 0), labels...)
			out.add(updatesUnchecked, since(u.Checked, math.Inf(1)), labels...)
		}
	}
	return out
}
