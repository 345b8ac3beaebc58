package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"vcn/api"
)

// Jobs returns the batch jobs of an account, or of all accounts if it is an admin.
func (c *Client) Jobs(ctx context.Context, ref, account string) (api.JobList, error) {
	return ask[api.JobList](ctx, c, call{method: http.MethodGet, path: accountPath(ref, account, "/jobs"), repeatable: true, wait: frontendWait})
}

// ClusterJobs returns the last jobs of a cluster, also after its end. Nobody logs in for that. With an account it
// returns only that account's.
func (c *Client) ClusterJobs(ctx context.Context, ref, account string) (api.JobList, error) {
	query := url.Values{}
	if account != "" {
		query.Set("account", account)
	}
	path := api.PathReservations + "/" + url.PathEscape(ref) + "/jobs"
	return ask[api.JobList](ctx, c, call{method: http.MethodGet, path: path, query: query, repeatable: true, wait: frontendWait})
}

// EndedJobs returns the jobs of a workspace's account on its last date that has ended or is parked.
func (c *Client) EndedJobs(ctx context.Context, workspace string) (api.JobList, error) {
	return ask[api.JobList](ctx, c, call{method: http.MethodGet, path: api.PathWorkspaces + "/" + url.PathEscape(workspace) + "/jobs", repeatable: true})
}

// JobOutput returns the end of a job's output, if the account may read that file.
func (c *Client) JobOutput(ctx context.Context, ref, account, job string) (api.JobOutput, error) {
	path := accountPath(ref, account, "/jobs/"+url.PathEscape(job)+"/output")
	return ask[api.JobOutput](ctx, c, call{method: http.MethodGet, path: path, repeatable: true, wait: frontendWait})
}

// CancelJob cancels one of the jobs that [Client.Jobs] returns.
func (c *Client) CancelJob(ctx context.Context, ref, account, job string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: accountPath(ref, account, "/jobs/"+url.PathEscape(job)), wait: frontendWait})
}

// StartApp submits the job of a web application. If the account has such a job, it returns that one, whatever its
// size. [Client.OpenApp] leads there once the job is ready.
func (c *Client) StartApp(ctx context.Context, ref, account, app string, size api.JobSize) (api.Job, error) {
	query := url.Values{"app": {app}, "cpus": {strconv.Itoa(size.CPUs)}, "gpus": {strconv.Itoa(size.GPUs)}, "memory": {size.Memory.String()}}
	return ask[api.Job](ctx, c, call{method: http.MethodPost, path: accountPath(ref, account, "/jobs"), query: query, wait: frontendWait})
}
