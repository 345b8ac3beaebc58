package agentclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

// The internal routes.
const (
	PathAssignment = "/internal/assignment" // GET ?index=N&wait=30s: model.Assignment; with &delta it may be one Since version N
	PathReport     = "/internal/report"     // POST model.HostReport: 204
	PathHoldings   = "/internal/holdings"   // POST model.Holdings: 204
	PathJobs       = "/internal/jobs"       // POST model.JobRecord: 204
	PathJobUse     = "/internal/job-use"    // POST model.JobUse: 204
	PathRegister   = "/internal/register"   // POST fsm.HostRegister: 204
	PathRenew      = "/internal/renew"      // POST Renewal: Renewed
	PathLease      = "/internal/lease"      // POST model.LeaseRequest: Lease
	PathVouch      = "/internal/vouch"      // POST VouchRequest, to a storage host: Vouched
	PathRolls      = "/internal/rolls"      // GET /{digest}: the packed files of an added roll, as a JSON text in base64
)

// Renewal asks for a new host certificate.
type Renewal struct {
	CSR []byte // PEM
	Old []byte // PEM: the certificate that the host has
}

// Lease is the leader's word on how long the asking host counts as alive.
type Lease struct {
	Milliseconds int64  // from when it asked
	Version      uint64 // of the oldest assignment that it may act on
}

// VouchRequest asks a storage host whether the asking one still has disks, each named with its user.
type VouchRequest struct{ Disks map[string]string }

// Vouched names the disks that the asking host still has.
type Vouched struct {
	Milliseconds int64 // in which nobody else gets them, from when it asked
	Disks        []string
}

// Renewed is the answer to a Renewal.
type Renewed struct {
	Cert []byte // PEM
}

// Bounds.
const (
	DefaultWait = 30 * time.Second // long poll of an assignment

	answerBytesMax  = 64 << 20
	requestTimeMax  = 10 * time.Second // of reports and registrations, and slack of a long poll
	backoffFirst    = 100 * time.Millisecond
	backoffMax      = 3 * time.Second
	refusalBytesMax = 4 << 10
)

// ErrRefused: the peer understood and will not do it; repeating is no use.
var ErrRefused = errors.New("refused")

// Peers finds Raft peers and connects to them.
type Peers interface {
	// Leader returns the leader's host id and internal address.
	Leader() (hostID, addr string, ok bool)
	// HTTPClient returns a client whose every connection goes to that host.
	HTTPClient(hostID string) *http.Client
}

// Local is this host's own replicated state, where it is a Raft peer.
type Local interface {
	// Fresh tells whether this host is a peer that hears from its leader.
	Fresh() bool
	// Assignment is what the internal route answers.
	Assignment(ctx context.Context, host string, after uint64, wait time.Duration) (model.Assignment, error)
}

// Config is what New needs.
type Config struct {
	Host  string // this host's id
	Peers Peers
	// RaftPeers returns the host ids of the Raft peers that are known and alive.
	RaftPeers func() []string
	Local     Local         // nil at a host that is never a peer
	Wait      time.Duration // of a long poll; default DefaultWait
	Log       *slog.Logger
}

// A peer of release 0.6 sends the short forms of an assignment only to a host that asks for them with these parameters.
const (
	queryFolded = "&folded"        // the form of model.AccountFolder
	queryDelta  = "&delta=volumes" // only what has changed, also of the volumes
)

// Client is an agent's way to the replicated state. It may be used by many
// goroutines.
type Client struct {
	cfg  Config
	last atomic.Pointer[model.Assignment] // that was fetched
}

// New makes a client.
func New(cfg Config) *Client {
	if cfg.Wait <= 0 {
		cfg.Wait = DefaultWait
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Client{cfg: cfg}
}

// Assignment returns what this host has to hold, as soon as its version is
// above after, or as it is when the long poll has ended. With after 0 the leader
// itself answers at once. It tries until ctx ends.
func (c *Client) Assignment(ctx context.Context, after uint64) (model.Assignment, error) {
	var a model.Assignment
	err := c.retry(ctx, "get assignment", func(ctx context.Context, peer string) error {
		if peer == c.cfg.Host && after > 0 {
			var err error
			a, err = c.cfg.Local.Assignment(ctx, c.cfg.Host, after, c.cfg.Wait)
			return err
		}
		url := "https://" + peer + PathAssignment + "?index=" + strconv.FormatUint(after, 10) + "&wait=" + c.cfg.Wait.String() + queryFolded
		ctx, cancel := context.WithTimeout(ctx, c.cfg.Wait+requestTimeMax)
		defer cancel()
		var base model.Assignment
		if last := c.last.Load(); last != nil && last.Version == after {
			base, url = *last, url+queryDelta
		}
		a = model.Assignment{}
		err := c.do(ctx, peer, http.MethodGet, url, nil, &a)
		if err != nil {
			return err
		}
		if a, err = a.Onto(base); err != nil {
			c.last.Store(nil)
		} else {
			c.last.Store(new(a))
		}
		return err
	}, after > 0)
	if err == nil && a.Addressee() != c.cfg.Host {
		return model.Assignment{}, fmt.Errorf("get assignment: it is of host %q: %w", a.Addressee(), ErrRefused)
	}
	return a, err
}

// Report hands the host's account to the leader. It tries until ctx ends.
func (c *Client) Report(ctx context.Context, r model.HostReport) error {
	return c.post(ctx, "report", PathReport, r, nil)
}

// Holdings hands the leader of a restored state what the host has. It tries until ctx ends.
func (c *Client) Holdings(ctx context.Context, h model.Holdings) error {
	var err error
	if h.Assignment, err = new(model.AccountFolder).Fold(h.Assignment); err != nil {
		return fmt.Errorf("send holdings: %w", err)
	}
	return c.post(ctx, "send holdings", PathHoldings, h, nil)
}

// RecordJobs hands the leader the last jobs of a frontend of this host. It tries until ctx ends.
func (c *Client) RecordJobs(ctx context.Context, record model.JobRecord) error {
	return c.post(ctx, "record jobs", PathJobs, record, nil)
}

// RecordJobUse hands the leader what the jobs of a frontend of this host have held. It tries until ctx ends.
// A leader of release 0.6 answers 404, and the agent repeats the figures later.
func (c *Client) RecordJobUse(ctx context.Context, use model.JobUse) error {
	return c.post(ctx, "record the use of jobs", PathJobUse, use, nil)
}

// Register makes the host known, or updates it. It tries until ctx ends.
func (c *Client) Register(ctx context.Context, h fsm.HostRegister) error {
	return c.post(ctx, "register host", PathRegister, h, nil)
}

// Renew has the leader sign a new certificate for this host. It tries until ctx
// ends.
func (c *Client) Renew(ctx context.Context, csr, old []byte) (cert []byte, err error) {
	var out Renewed
	if err := c.post(ctx, "renew certificate", PathRenew, Renewal{CSR: csr, Old: old}, &out); err != nil {
		return nil, err
	}
	return out.Cert, nil
}

// Lease asks how long, from the call on, this host counts as alive whatever happens.
func (c *Client) Lease(ctx context.Context, req model.LeaseRequest) (lasts time.Duration, version uint64, err error) {
	var out Lease
	err = c.post(ctx, "get lease", PathLease, req, &out)
	return time.Duration(out.Milliseconds) * time.Millisecond, out.Version, err
}

// Vouch asks a storage host, once, which of its disks this host still has, and for how long nobody else
// gets them.
func (c *Client) Vouch(ctx context.Context, storage string, disks map[string]string) (lasts time.Duration, kept []string, err error) {
	body, err := json.Marshal(VouchRequest{disks})
	if err != nil {
		return 0, nil, fmt.Errorf("ask for disks: %w", err)
	}
	var out Vouched
	if err := c.do(ctx, storage, http.MethodPost, "https://"+storage+PathVouch, body, &out); err != nil {
		return 0, nil, fmt.Errorf("ask for disks: %w", err)
	}
	return time.Duration(out.Milliseconds) * time.Millisecond, out.Disks, nil
}

// Roll returns the packed files of an added roll. It tries until ctx ends.
func (c *Client) Roll(ctx context.Context, digest string) (archive []byte, err error) {
	err = c.retry(ctx, "get roll", func(ctx context.Context, peer string) error {
		ctx, cancel := context.WithTimeout(ctx, requestTimeMax)
		defer cancel()
		return c.do(ctx, peer, http.MethodGet, "https://"+peer+PathRolls+"/"+url.PathEscape(digest), nil, &archive)
	}, false)
	return archive, err
}

func (c *Client) post(ctx context.Context, what, path string, v, out any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return c.retry(ctx, what, func(ctx context.Context, peer string) error {
		ctx, cancel := context.WithTimeout(ctx, requestTimeMax)
		defer cancel()
		return c.do(ctx, peer, http.MethodPost, "https://"+peer+path, body, out)
	}, false)
}

// candidates are the peers to ask, best first. Where reads may be answered from
// this host's own state, it comes first if that is fresh, and not at all if not.
func (c *Client) candidates(local bool) []string {
	var ids []string
	own := c.cfg.Local != nil && c.cfg.Local.Fresh()
	if local && own {
		ids = append(ids, c.cfg.Host)
	}
	if id, _, ok := c.cfg.Peers.Leader(); ok {
		ids = append(ids, id)
	}
	if c.cfg.RaftPeers != nil {
		ids = append(ids, c.cfg.RaftPeers()...)
	}
	var out []string
	for _, id := range ids {
		if slices.Contains(out, id) || local && !own && id == c.cfg.Host {
			continue
		}
		out = append(out, id)
	}
	return out
}

func (c *Client) retry(ctx context.Context, what string, f func(context.Context, string) error, local bool) error {
	backoff := pause.Backoff{First: backoffFirst, Max: backoffMax}
	for {
		err := errors.New("no Raft peer is known")
		for _, peer := range c.candidates(local) {
			if err = f(ctx, peer); err == nil {
				return nil
			}
			if errors.Is(err, ErrRefused) {
				return fmt.Errorf("%s at %s: %w", what, peer, err)
			}
			if ctx.Err() != nil {
				break
			}
			c.cfg.Log.Debug("peer failed", "what", what, "peer", peer, "err", err)
		}
		if wait := backoff.Next(); !pause.For(ctx, wait/2+rand.N(wait)) {
			return fmt.Errorf("%s: %w (last: %w)", what, context.Cause(ctx), err)
		}
	}
}

func (c *Client) do(ctx context.Context, peer, method, url string, body []byte, out any) error {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("make request: %w", err)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	res, err := c.cfg.Peers.HTTPClient(peer).Do(req)
	if err != nil {
		return fmt.Errorf("ask %s: %w", peer, err)
	}
	defer res.Body.Close()
	if res.StatusCode >= 300 {
		return refusal(res)
	}
	if out == nil {
		io.Copy(io.Discard, io.LimitReader(res.Body, refusalBytesMax))
		return nil
	}
	if err := json.NewDecoder(io.LimitReader(res.Body, answerBytesMax)).Decode(out); err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	return nil
}

func refusal(res *http.Response) error {
	text, _ := io.ReadAll(io.LimitReader(res.Body, refusalBytesMax))
	var p struct{ Detail string }
	if json.Unmarshal(text, &p) == nil && p.Detail != "" {
		text = []byte(p.Detail)
	}
	switch c := res.StatusCode; {
	case c == http.StatusRequestTimeout, c == http.StatusMisdirectedRequest, c == http.StatusTooManyRequests, c >= 500:
		return fmt.Errorf("answer %s: %s", res.Status, bytes.TrimSpace(text))
	}
	return fmt.Errorf("answer %s: %s: %w", res.Status, bytes.TrimSpace(text), ErrRefused)
}
