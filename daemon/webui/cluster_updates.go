package webui

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/internal/hostlist"
)

// answerPatience is how long a page waits for nodes to say what was added to them.
const answerPatience = 10 * time.Second

// updatesBody is the page of what a cluster's nodes run, lack and would lose.
type updatesBody struct {
	Cluster api.Reservation
	Updates api.ClusterUpdates
	Groups  []updateGroup
}

// updateGroup is nodes that are alike, in words.
type updateGroup struct {
	api.UpdateGroup
	Names, Age, AdditionsState string
}

func (s *Server) clusterUpdateRoutes(mux *http.ServeMux) {
	page := formPage[updatesBody]{s, mux, "cluster-updates", "clusters", func(b updatesBody) string { return "Updates of " + b.Cluster.Name }, loadUpdates}
	page.serve("/clusters/{id}/updates")
	page.form("/clusters/{id}/updates/ask", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		_, err := v.AskNodes(r.Context(), r.PathValue("id"), api.AskNodesRequest{}, answerPatience)
		return "/clusters/" + url.PathEscape(r.PathValue("id")) + "/updates", err
	})
}

func loadUpdates(r *http.Request, v *visit) (b updatesBody, err error) {
	if b.Cluster, _, err = v.Reservation(r.Context(), r.PathValue("id"), 0, 0); err != nil {
		return b, err
	}
	b.Updates, err = v.ClusterUpdates(r.Context(), b.Cluster.ID)
	for _, g := range b.Updates.Groups {
		b.Groups = append(b.Groups, updateGroup{g, hostlist.Fold(g.Nodes), wording.Sentence(wording.ImageAge(g, v.Now)), wording.AdditionsState(g.Additions)})
	}
	return b, err
}

// noteUpdates adds the summary of the cluster's page. If that cannot be read, the page is shown without it.
func (b *clusterBody) noteUpdates(ctx context.Context, v *visit) {
	if updates, err := v.ClusterUpdates(ctx, b.ID); err == nil {
		b.UpdateLines, b.AdditionLines = wording.UpdateLines(updates, v.Now), wording.AdditionLines(updates)
	}
}

// droppedByNewDisk names what a node's next disk would lack. Reading a page changes nothing, so the node is not asked now.
func droppedByNewDisk(ctx context.Context, v *visit, c api.Reservation, node string) []string {
	updates, err := v.ClusterUpdates(ctx, c.ID)
	if err != nil {
		return []string{"What people have added to " + node + " is not known now."}
	}
	return append(wording.DroppedLines(updates.Of([]string{node})),
		"What was added in the last ten minutes may not be named here. The cluster's page of updates and additions asks the nodes at once.")
}
