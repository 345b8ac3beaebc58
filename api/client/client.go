package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"vcn/api"
)

// Bounds of one call.
const (
	// RetryForDefault is how long a call goes on trying when no host answers.
	RetryForDefault = 30 * time.Second

	dialTimeout       = 3 * time.Second
	attemptTimeout    = 20 * time.Second // longest silence of a host, in a call that does not wait
	longPollSlack     = 10 * time.Second // beyond what the server was asked to wait
	retryPauseMin     = 250 * time.Millisecond
	retryPauseMax     = 5 * time.Second
	hostsMax          = 100
	problemSizeMax    = 1 << 20 // bytes
	http2PingAfter    = 5 * time.Second
	http2PingTimeout  = 4 * time.Second
	idleConnTimeout   = 30 * time.Second
	connectionsPerKey = 16
)

var (
	// ErrUnavailable: no host answered within RetryFor. It wraps the last
	// failure.
	ErrUnavailable = errors.New("no host of the cluster answers")
	// ErrWrongCluster: the server's certificate is of another cluster of hosts
	// than the pinned CA or the token's fingerprint.
	ErrWrongCluster = errors.New("host of another cluster")
)

// Config says which cluster of hosts to speak to.
type Config struct {
	// Hosts are API addresses: https://10.0.0.1:7443 or 10.0.0.1:7443; 1-100.
	Hosts []string
	// CA is the cluster's CA certificate in PEM.
	CA []byte
	// SystemRoots also trusts a host whose certificate this machine trusts for the name in its address.
	// CA may then be empty.
	SystemRoots bool
	// Token is the bearer token's text. It may be empty for /healthz and for logging in only.
	Token string
	// Project counts where a call names none. It is for people who are in several projects.
	Project string
	// RetryFor bounds how long one call goes on when no host answers; 0 means
	// RetryForDefault. Waiting inside an answered long poll does not count.
	RetryFor time.Duration
	// OnRetry, if not nil, is told of each failed attempt.
	OnRetry func(host string, err error)
	// OnWarning, if not nil, is told the [api.HeaderWarning] of a request that has succeeded.
	OnWarning func(text string)
	// OnStale, if not nil, is told of each stale answer before its call returns, also of a refusal such as "not found".
	OnStale func(Stale)
	// Transport, if not nil, carries the requests instead of connections to the hosts.
	// Nothing is pinned then, and CA is not read.
	Transport http.RoundTripper
	// Dial, if not nil, opens the connections to the hosts, such as through a proxy. Without it
	// hosts are dialled directly, whatever the environment says.
	Dial Dial
}

// Client is safe for concurrent use. Close it when done.
type Client struct {
	hosts     []string // scheme://host:port
	token     string
	project   string
	retryFor  time.Duration
	onWarning func(text string)
	onStale   func(Stale)
	onRetry   func(string, error)
	http      *http.Client
	dial      Dial
	tls       *tls.Config  // nil with a Transport of the caller's
	current   atomic.Int64 // index into hosts of the one that answered last
}

// New makes a client. It does not connect.
func New(cfg Config) (*Client, error) {
	if len(cfg.Hosts) == 0 || len(cfg.Hosts) > hostsMax {
		return nil, fmt.Errorf("make client: %d host addresses: want 1 to %d", len(cfg.Hosts), hostsMax)
	}
	c := &Client{token: api.TokenLine(cfg.Token), project: cfg.Project, retryFor: cfg.RetryFor, onRetry: cfg.OnRetry, onWarning: cfg.OnWarning, onStale: cfg.OnStale}
	if c.retryFor == 0 {
		c.retryFor = RetryForDefault
	}
	for _, h := range cfg.Hosts {
		u, err := NormalizeHost(h)
		if err != nil {
			return nil, fmt.Errorf("make client: %w", err)
		}
		c.hosts = append(c.hosts, u)
	}
	transport := cfg.Transport
	if transport == nil {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(cfg.CA) && !cfg.SystemRoots {
			return nil, errors.New("make client: no CA certificate in PEM given to pin")
		}
		c.dial, c.tls = cfg.Dial, pinned(pool)
		if cfg.SystemRoots {
			c.tls.VerifyConnection = orSystemRoots(c.tls.VerifyConnection)
			// Hosts show the certificate for browsers only to a client that offers to resume sessions.
			c.tls.ClientSessionCache = tls.NewLRUClientSessionCache(len(c.hosts))
		}
		transport = connections(cfg.Dial, c.tls.Clone())
	}
	c.http = &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

// connections makes connections to hosts whose certificates conf trusts.
func connections(dial Dial, conf *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext:         dial.orDirect(),
		TLSClientConfig:     conf,
		TLSHandshakeTimeout: 2 * dialTimeout,
		ForceAttemptHTTP2:   true,
		IdleConnTimeout:     idleConnTimeout,
		MaxConnsPerHost:     connectionsPerKey,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: http2PingAfter, PingTimeout: http2PingTimeout},
	}
}

// Close drops idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Current is the address of the host that answered last, or of the first.
func (c *Client) Current() string { return c.hosts[c.current.Load()] }

// Hosts returns the addresses in use, in their given order.
func (c *Client) Hosts() []string { return append([]string(nil), c.hosts...) }

// NormalizeHost makes https://host:port of an address. A port is required:
// hosts listen where their operator says.
func NormalizeHost(h string) (string, error) {
	text := strings.TrimSpace(h)
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		return "", api.FieldError{Field: "host", Value: api.Hide(h), Want: "an address such as https://192.0.2.10:7443"}
	}
	port, err := strconv.Atoi(u.Port())
	if err != nil || port < 1 || port > 65535 {
		return "", api.FieldError{Field: "host", Value: api.Hide(h), Want: "an address with a port, such as https://192.0.2.10:7443"}
	}
	return "https://" + u.Host, nil
}

// NewKey makes an idempotency key: 32 random hex digits.
func NewKey() string {
	var b [16]byte
	rand.Read(b[:]) // never fails: crypto/rand
	return hex.EncodeToString(b[:])
}

// call is one request to whichever host answers.
type call struct {
	method, path string
	query        url.Values
	body         any           // JSON, or as it is if it is []byte; nil for none
	key          string        // idempotency key
	repeatable   bool          // may be sent again although it may have been taken
	wait         time.Duration // the server was asked to wait this long
	out          any           // JSON answer goes here, if not nil
}

// do runs a call until a host answers for good. It returns the answer's
// headers.
func (c *Client) do(ctx context.Context, k call) (http.Header, error) {
	if IsDryRun(ctx) && changes(k.method, k.query) {
		return nil, c.try(ctx, k)
	}
	header, err := c.send(ctx, k)
	k.noteRevision(ctx, header)
	return header, err
}

// send sends one body to the hosts in turn.
func (c *Client) send(ctx context.Context, k call) (http.Header, error) {
	var body []byte
	if raw, ok := k.body.([]byte); ok {
		body = raw
	} else if k.body != nil {
		var err error
		if body, err = json.Marshal(k.body); err != nil {
			return nil, fmt.Errorf("encode request: %w", err)
		}
	}
	deadline := time.Now().Add(c.retryFor)
	pause := retryPauseMin
	for {
		round := failures{}
		for range c.hosts {
			i, header, err := c.attemptNearest(ctx, k, body)
			if err == nil || ctx.Err() != nil {
				return header, errOrCause(ctx, err)
			}
			next, again := round.add(err, k.repeatable)
			if !next {
				return nil, err
			}
			if c.onRetry != nil {
				c.onRetry(c.hosts[i], err)
			}
			// Only move on if no other call has done so meanwhile.
			c.current.CompareAndSwap(i, (i+1)%int64(len(c.hosts)))
			if !again || !time.Now().Before(deadline) {
				return nil, round.err(c.hosts)
			}
		}
		if round.hopeless() {
			return nil, round.err(c.hosts)
		}
		wait := min(max(pause, round.retryAfter), retryPauseMax)
		if time.Now().Add(wait).After(deadline) {
			return nil, round.err(c.hosts)
		}
		select {
		case <-ctx.Done():
			return nil, errOrCause(ctx, ctx.Err())
		case <-time.After(wait):
		}
		pause = min(pause*2, retryPauseMax)
	}
}

func errOrCause(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// attempt sends the request to one host.
func (c *Client) attempt(ctx context.Context, host string, k call, body []byte) (http.Header, error) {
	timeout := attemptTimeout
	if k.wait > 0 {
		timeout = k.wait + longPollSlack
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(timeout, func() { cancel(&connectError{host: host, err: fmt.Errorf("no answer within %s", timeout)}) })
	defer silence.Stop()
	u := host + k.path
	if len(k.query) > 0 {
		u += "?" + k.query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, k.method, u, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	if k.body != nil {
		req.Header.Set("Content-Type", "application/json")
		if _, raw := k.body.([]byte); raw {
			req.Header.Set("Content-Type", "application/gzip")
		}
	}
	if k.key != "" {
		req.Header.Set(api.HeaderIdempotencyKey, k.key)
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if c.project != "" {
		req.Header.Set(api.HeaderProject, c.project)
	}
	k.addCondition(ctx, req.Header)
	req.Header.Set("Accept", "application/json, application/problem+json")
	resp, err := c.roundTrip(req)
	if err != nil {
		return nil, asConnectError(ctx, host, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode < 200 || resp.StatusCode > 299 {
		return nil, readProblem(host, resp)
	}
	answer := &answerBody{from: resp.Body, timeout: silence}
	err = decode(host, k, answer)
	if answer.broken != nil {
		return nil, asConnectError(ctx, host, answer.broken)
	}
	return resp.Header, err
}

func pinned(pool *x509.CertPool) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// Names are not compared (docs/design/access.md says why); the chain is, below.
		InsecureSkipVerify: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			return verifyChain(cs.PeerCertificates, pool)
		},
	}
}

// verifyChain checks that the leaf is a server certificate of a CA in pool, or of a CA that such a one has
// handed over to.
func verifyChain(chain []*x509.Certificate, pool *x509.CertPool) error {
	if len(chain) == 0 {
		return errors.New("the server shows no certificate")
	}
	// A cluster's CA allows no intermediates, so each link that it has signed becomes a root. The oldest comes last.
	between, roots := x509.NewCertPool(), pool.Clone()
	for _, c := range slices.Backward(chain[1:]) {
		between.AddCert(c)
		if _, err := c.Verify(x509.VerifyOptions{Roots: roots}); err == nil && c.IsCA {
			roots.AddCert(c)
		}
	}
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	var unknown x509.UnknownAuthorityError
	if errors.As(err, &unknown) {
		return fmt.Errorf("%w: its certificate is not signed by the pinned CA", ErrWrongCluster)
	}
	return err
}

// roundTrip sends one request, and passes its warning and its staleness on.
func (c *Client) roundTrip(req *http.Request) (*http.Response, error) {
	if IsDryRun(req.Context()) && changes(req.Method, req.URL.Query()) {
		return nil, ErrNoDryRun // an upload, which does not pass through do
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, err
	}
	c.reportStale(req, resp.Header)
	if c.onWarning != nil && resp.StatusCode < http.StatusBadRequest && resp.Header.Get(api.HeaderWarning) != "" {
		c.onWarning(resp.Header.Get(api.HeaderWarning))
	}
	return resp, nil
}
