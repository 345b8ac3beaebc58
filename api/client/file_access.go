package client

import (
	"context"
	"net/http"

	"vcn/api"
)

// MyFiles lists the data volumes on which the person who is logged in has files, in all projects.
func (c *Client) MyFiles(ctx context.Context) ([]api.OwnFiles, error) {
	return list[api.OwnFiles](ctx, c, api.PathMyFiles, nil)
}

// OpenVolume starts access to the caller's files on a data volume, unless a frontend has them already.
func (c *Client) OpenVolume(ctx context.Context, ref, project string) (api.OpenedFiles, error) {
	return ask[api.OpenedFiles](ctx, c, call{method: http.MethodPost, path: volumePath(ref) + "/open", query: ofProject(project), repeatable: true})
}
