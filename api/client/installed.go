package client

import (
	"context"
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/sbom"
	"vcn/internal/pause"
)

// ClusterPackages returns the packages of each image of a cluster.
func (c *Client) ClusterPackages(ctx context.Context, ref string) ([]api.ImagePackages, error) {
	return list[api.ImagePackages](ctx, c, reservationPath(ref, "/packages"), nil)
}

// ClusterSBOM returns the same as a bill of materials.
func (c *Client) ClusterSBOM(ctx context.Context, ref string) (sbom.CycloneDX, error) {
	return get[sbom.CycloneDX](ctx, c, reservationPath(ref, "/sbom"), nil)
}

// ClusterUpdates returns what the nodes of a cluster run, what they lack, and what new disks would drop.
func (c *Client) ClusterUpdates(ctx context.Context, ref string) (api.ClusterUpdates, error) {
	return get[api.ClusterUpdates](ctx, c, reservationPath(ref, "/updates"), nil)
}

// askNodesPoll is the pause between two looks at whether nodes have answered.
const askNodesPoll = 500 * time.Millisecond

// AskNodes is ClusterUpdates with fresh answers of some nodes, or of all. Those that have not answered after patience are pending.
func (c *Client) AskNodes(ctx context.Context, ref string, q api.AskNodesRequest, patience time.Duration) (api.ClusterUpdates, error) {
	until := time.Now().Add(patience)
	updates, err := ask[api.ClusterUpdates](ctx, c, call{method: http.MethodPost, path: reservationPath(ref, "/updates/ask"), body: q, repeatable: true})
	for err == nil {
		if len(q.Nodes) > 0 {
			updates = updates.Of(q.Nodes)
		}
		if !updates.Pending() || time.Now().After(until) {
			break
		}
		pause.For(ctx, askNodesPoll)
		updates, err = c.ClusterUpdates(ctx, ref)
	}
	return updates, err
}
