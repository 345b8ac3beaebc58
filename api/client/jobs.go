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
