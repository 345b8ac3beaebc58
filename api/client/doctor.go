package client

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// DoctorQuery changes what the doctor examines. Its zero value asks for the full examination.
type DoctorQuery struct {
	Passive bool // write no trial entry to the log; for callers that poll
	Advice  bool // list what an operator may want to change although nothing is wrong, instead of faults
}

// Findings lists what is not as it should be.
func (c *Client) Findings(ctx context.Context, q DoctorQuery) ([]api.Finding, error) {
	return list[api.Finding](ctx, c, api.PathDoctor, given(params{"passive": flag(q.Passive), "advice": flag(q.Advice)}))
}

// StatusQuery selects the optional parts of the status.
type StatusQuery struct {
	Health bool // fill in Healthy; it stays nil while a host of release 0.6 leads
}

// Status returns the cluster of hosts at a glance.
func (c *Client) Status(ctx context.Context, q StatusQuery) (api.Status, error) {
	return get[api.Status](ctx, c, api.PathStatus, given(params{"health": flag(q.Health)}))
}

// Fix has done what can be done about findings, and returns those.
func (c *Client) Fix(ctx context.Context) ([]api.Finding, error) {
	return askList[api.Finding](ctx, c, call{method: http.MethodPost, path: api.PathDoctor + "/fix", repeatable: true})
}

// Report returns a zip archive for a bug report.
func (c *Client) Report(ctx context.Context) ([]byte, error) {
	archive, err := get[string](ctx, c, api.PathReport, nil)
	return []byte(archive), err
}

// HostPprof returns a profile of a host's vcnd, for go tool pprof. kind is cpu, heap, allocs or goroutine. That of the
// processor takes some seconds.
func (c *Client) HostPprof(ctx context.Context, host, kind string, seconds int) ([]byte, error) {
	profile, err := ask[string](ctx, c, call{method: http.MethodGet, path: api.PathHosts + "/" + url.PathEscape(host) + "/pprof",
		query: given(params{"kind": kind, "seconds": number(seconds)}), repeatable: true, wait: time.Duration(seconds) * time.Second})
	return []byte(profile), err
}
