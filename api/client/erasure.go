package client

import (
	"context"
	"net/http"
	"time"

	"vcn/api"
)

// erasureWait is how long the leader may wait for stores and the repository.
const erasureWait = 75 * time.Second

// PlanErasure says what EraseVolume would remove. ref is the name or the id of a volume, also of one that is gone.
func (c *Client) PlanErasure(ctx context.Context, ref, project string) (api.Erasure, error) {
	query := given(params{"project": project, "dryRun": "true"})
	return ask[api.Erasure](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/erase", query: query, repeatable: true, wait: erasureWait})
}

// EraseVolume removes a data volume with its snapshots and backups for good, by its id. What is left is no error: the
// answer names it, and another call goes on with it.
func (c *Client) EraseVolume(ctx context.Context, id, project string) (api.Erasure, error) {
	return ask[api.Erasure](ctx, c, call{method: http.MethodPost, path: volumePath(id) + "/erase", query: ofProject(project), repeatable: true, wait: erasureWait})
}
