package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"vcn/api"
)

// WaitMax bounds what a long poll asks the server to wait.
const WaitMax = 5 * time.Minute

// Reserve books a specification. key is the idempotency key; empty makes a new
// one. Give the same key to repeat a call that was interrupted.
func (c *Client) Reserve(ctx context.Context, s api.Spec, key string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodPost, path: api.PathReservations, body: s, key: keyOr(key), repeatable: true})
}

// DryRun answers what Reserve would book, and books nothing.
func (c *Client) DryRun(ctx context.Context, s api.Spec) (api.Plan, error) {
	return ask[api.Plan](ctx, c, call{method: http.MethodPost, path: api.PathReservations, query: url.Values{"dryRun": {"true"}},
		body: s, repeatable: true})
}

// Reservations lists the live ones, of one project if it is not empty; all
// adds those that are over.
func (c *Client) Reservations(ctx context.Context, project string, all bool) ([]api.Reservation, error) {
	found, _, err := c.FindReservations(ctx, Find{Project: project, All: all})
	return found, err
}

// Find chooses reservations. Its zero value chooses those that are not over.
type Find struct {
	Project string // empty: every one that the token may see
	Search  string // text in their name, project or id
	All     bool   // also those that are over
	Limit   int    // the most urgent ones; 0: all, by id
	Brief   bool   // without their accounts, which are most of a course's answer
	Mine    bool   // only courses that the caller has booked, or has an own account on
	Over    bool   // only courses that are over, the latest first
	Sort    string // name, project, owner, state, start, cores or cost, descending after a "-"
}

func (f Find) query() url.Values {
	return given(params{"project": f.Project, "search": f.Search, "all": flag(f.All), "brief": flag(f.Brief),
		"mine": flag(f.Mine), "over": flag(f.Over), "sort": f.Sort, "limit": number(max(f.Limit, 0))})
}

// FindReservations lists reservations, and says how many there are beyond the limit.
func (c *Client) FindReservations(ctx context.Context, f Find) (found []api.Reservation, total int, err error) {
	l, err := get[api.List[api.Reservation]](ctx, c, api.PathReservations, f.query())
	return l.Items, max(l.Total, len(l.Items)), err
}

// ListProjects returns the projects that the token may see, with what they have used.
func (c *Client) ListProjects(ctx context.Context) ([]api.Project, error) {
	return list[api.Project](ctx, c, api.PathProjects, nil)
}

// Reservation gets one by id or name, and the index it reflects. With wait > 0
// the server holds the answer until something changes after index, or wait is
// over; wait is cut to WaitMax.
func (c *Client) Reservation(ctx context.Context, ref string, index uint64, wait time.Duration) (api.Reservation, uint64, error) {
	var r api.Reservation
	k := call{method: http.MethodGet, path: api.PathReservations + "/" + url.PathEscape(ref), repeatable: true, out: &r}
	k.longPoll("index", index, wait)
	h, err := c.do(ctx, k)
	return r, indexOf(h), err
}

// longPoll adds the waiting to a call.
func (k *call) longPoll(name string, index uint64, wait time.Duration) {
	if index > 0 || wait > 0 {
		k.query = url.Values{name: {strconv.FormatUint(index, 10)}}
	}
	if wait > 0 {
		k.wait = min(wait, WaitMax)
		k.query.Set("wait", k.wait.String())
	}
}

func indexOf(h http.Header) uint64 {
	n, _ := strconv.ParseUint(h.Get(api.HeaderIndex), 10, 64)
	return n
}

// Release ends a reservation early.
func (c *Client) Release(ctx context.Context, ref string) (api.Reservation, error) {
	return ask[api.Reservation](ctx, c, call{method: http.MethodDelete, path: api.PathReservations + "/" + url.PathEscape(ref),
		repeatable: true})
}

// Events lists events after an index, of one reservation if ref is not empty.
// With wait > 0 the server holds the answer until there is one.
func (c *Client) Events(ctx context.Context, ref string, after uint64, wait time.Duration) (api.EventList, error) {
	k := call{method: http.MethodGet, path: eventsPath(ref), repeatable: true}
	k.longPoll("after", after, wait)
	return ask[api.EventList](ctx, c, k)
}

// EventFilter chooses among the latest events. Only Last is required.
type EventFilter struct {
	Last        int    // how many, 1-1000
	Reservation string // id or name
	Kind        string // what their kind begins with
	Host        string // name
	Address     string // only those in which a frontend gets this address
	Failures    bool   // only kinds of which api.IsFailure is true
	Notices     bool   // only the notices of the last week for the person who asks
}

// FindEvents returns the latest events that match a filter, oldest first. The list's index is the one to ask after next.
func (c *Client) FindEvents(ctx context.Context, f EventFilter) (api.EventList, error) {
	query := given(params{"last": strconv.Itoa(f.Last), "kind": f.Kind, "host": f.Host, "address": f.Address, "failures": flag(f.Failures), "notices": flag(f.Notices)})
	return get[api.EventList](ctx, c, eventsPath(f.Reservation), query)
}

func eventsPath(ref string) string {
	if ref == "" {
		return api.PathEvents
	}
	return api.PathReservations + "/" + url.PathEscape(ref) + "/events"
}

// ListHosts lists the hosts of the cluster.
func (c *Client) ListHosts(ctx context.Context) ([]api.Host, error) {
	return list[api.Host](ctx, c, api.PathHosts, nil)
}

// ListLeases lists the held identifiers.
func (c *Client) ListLeases(ctx context.Context) ([]api.Lease, error) {
	return list[api.Lease](ctx, c, api.PathLeases, nil)
}

// ListImages lists the images that are known.
func (c *Client) ListImages(ctx context.Context) ([]api.Image, error) {
	return list[api.Image](ctx, c, api.PathImages, nil)
}

// BuildImages asks that images exist and answers those, built or not.
func (c *Client) BuildImages(ctx context.Context, r api.ImageRequest) ([]api.Image, error) {
	return askList[api.Image](ctx, c, call{method: http.MethodPost, path: api.PathImages, body: r, key: NewKey(), repeatable: true})
}

// ListRolls lists the rolls that may be asked for.
func (c *Client) ListRolls(ctx context.Context) ([]api.Roll, error) {
	return list[api.Roll](ctx, c, api.PathRolls, nil)
}

// Roll returns one roll, by name or name@version, with what it brings.
func (c *Client) Roll(ctx context.Context, ref string) (api.Roll, error) {
	return get[api.Roll](ctx, c, api.PathRolls+"/"+url.PathEscape(ref), nil)
}

// AddRoll adds a roll, of which archive has the files. An operator's is for everybody, a project's for that project.
func (c *Client) AddRoll(ctx context.Context, archive []byte) (api.Roll, error) {
	return ask[api.Roll](ctx, c, call{method: http.MethodPost, path: api.PathRolls, body: archive, repeatable: true})
}

// CheckRoll checks the packages of a roll, of which archive has the files, and adds nothing.
func (c *Client) CheckRoll(ctx context.Context, archive []byte) (api.Roll, error) {
	return ask[api.Roll](ctx, c, call{method: http.MethodPost, path: api.PathRollChecks, body: archive, repeatable: true})
}

// RemoveRoll removes an added roll, by name@version. A project's token removes those of the project.
func (c *Client) RemoveRoll(ctx context.Context, ref string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathRolls + "/" + url.PathEscape(ref), repeatable: true})
}

// SearchPackages finds Debian packages that a specification may ask for, best first. An empty os means the default
// of new clusters.
func (c *Client) SearchPackages(ctx context.Context, os, words string) ([]api.Package, error) {
	query := given(params{"search": words, "os": os})
	return list[api.Package](ctx, c, api.PathPackages, query)
}

// ListTokens lists the tokens, without secrets.
func (c *Client) ListTokens(ctx context.Context) ([]api.Token, error) {
	return list[api.Token](ctx, c, api.PathTokens, nil)
}

// OwnToken returns the token that asks, without its secret.
func (c *Client) OwnToken(ctx context.Context) (api.Token, error) {
	return get[api.Token](ctx, c, api.PathTokens+"/self", nil)
}

// LoginLink makes a link that lets a browser in with this token, once. It returns its
// whole address.
func (c *Client) LoginLink(ctx context.Context) (string, time.Time, error) {
	var out api.LoginLink
	if _, err := c.do(ctx, call{method: http.MethodPost, path: api.PathLoginLink, repeatable: true, out: &out}); err != nil {
		return "", time.Time{}, err
	}
	return c.Current() + out.Path, out.Expires, nil
}

// CreateToken makes a token; its Secret is shown this once. It is not repeated
// once it may have been taken, as a second token would be left over.
func (c *Client) CreateToken(ctx context.Context, r api.TokenRequest) (api.Token, error) {
	return ask[api.Token](ctx, c, call{method: http.MethodPost, path: api.PathTokens, body: r, key: NewKey()})
}

// RevokeToken makes a token worthless.
func (c *Client) RevokeToken(ctx context.Context, id string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathTokens + "/" + url.PathEscape(id), repeatable: true})
}

// Join makes a host a member; the client's token must be a join token. The
// answer is the same for a repeated request but for a new certificate.
func (c *Client) Join(ctx context.Context, r api.JoinRequest) (api.JoinResponse, error) {
	return ask[api.JoinResponse](ctx, c, call{method: http.MethodPost, path: api.PathJoin, body: r, key: NewKey(), repeatable: true})
}

// JoinInfo returns what a server must know of the site before it joins. It needs a join token.
func (c *Client) JoinInfo(ctx context.Context) (api.JoinInfo, error) {
	return get[api.JoinInfo](ctx, c, api.PathJoin, nil)
}

// Health asks whether a host can serve; an error says why not.
func (c *Client) Health(ctx context.Context) (string, error) {
	return get[string](ctx, c, api.PathHealth, nil)
}

// RestartHost restarts the daemon of a host, or the process that serves its disks.
func (c *Client) RestartHost(ctx context.Context, host string, r api.RestartRequest) error {
	return c.tell(ctx, call{method: http.MethodPost, path: api.PathHosts + "/" + url.PathEscape(host) + "/restart", body: r})
}
