package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/cluster/pki"
	"vcn/daemon/identity"
	"vcn/internal/pause"
)

const (
	// renewCheckEvery is the time between two looks at the clock. One long timer would
	// miss that the clock was set or that the machine slept.
	renewCheckEvery = time.Hour
	renewTimeMax    = time.Minute // one attempt
	renewPauseFirst = time.Minute // after one that failed; doubles
	renewPauseMax   = 6 * time.Hour
	// renewPauseDone is between two that succeeded: a certificate that ends with its
	// CA cannot be made to last longer.
	renewPauseDone = 24 * time.Hour
)

// Keeper holds this host's credentials, and renews its certificate long before it ends. Its functions
// must be set before Run and Follow.
type Keeper struct {
	log  *slog.Logger
	wake chan struct{}

	Ask    Ask
	Leader func() Leader
	// Sign has a leader that knows no petitions sign a request; old is the certificate in use.
	Sign func(ctx context.Context, csr, old []byte) ([]byte, error)
	// Use takes new credentials into use between hosts, and refuses those that are not good.
	Use func(pki.Credentials) error
	// Save keeps them for the next start.
	Save func(pki.Credentials) error

	changing sync.Mutex // held from a request for credentials until they are taken
	mu       sync.Mutex
	id       identity.Identity
	served   *tls.Certificate // to clients of the API
	failed   error            // the last attempt
}

// Open reads the host's certificate. If it has ended, the error is
// ErrEnded and says what to do.
func Open(id identity.Identity, log *slog.Logger) (*Keeper, error) {
	c := &Keeper{log: log, wake: make(chan struct{}, 1)}
	if err := c.serve(id); err != nil {
		return nil, err
	}
	if end, now := c.end(), time.Now(); now.After(end) {
		return nil, fmt.Errorf(`%w on %s, and by this host's clock it is %s: no other host believes it now. If the clock is right, make a token where vcnd runs `+
			`(vcnctl token create --kind join) and take it to this host: "vcnd join --host https://OTHER:7443 --token-file FILE" renews the certificate and keeps everything else`,
			ErrEnded, end.Format(time.DateOnly), now.UTC().Format(time.DateOnly))
	}
	return c, nil
}

// ErrEnded: this host was off for longer than its certificate lived.
var ErrEnded = errors.New("this host's certificate ended")

// serve presents a certificate to clients of the API, followed by its CA: a client that
// knows only the CA's fingerprint can pin it.
func (c *Keeper) serve(id identity.Identity) error {
	chain := id.Shown
	if chain == nil {
		chain = slices.Concat(id.Cert, id.CA)
	}
	pair, err := tls.X509KeyPair(chain, id.Key)
	if err == nil && pair.Leaf == nil {
		pair.Leaf, err = x509.ParseCertificate(pair.Certificate[0])
	}
	if err != nil {
		return fmt.Errorf("read host certificate: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.served, c.id = &pair, id
	return nil
}

func (c *Keeper) identity() identity.Identity {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.id
}

// ForClient is a tls.Config's GetCertificate.
func (c *Keeper) ForClient(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.served, nil
}

func (c *Keeper) end() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.served.Leaf.NotAfter
}

// Warning says that the certificate ends in less than pki.WarnBefore; else it is empty.
func (c *Keeper) Warning() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	end := c.served.Leaf.NotAfter
	if time.Until(end) > pki.WarnBefore {
		return ""
	}
	why := "it could not be renewed yet"
	if c.failed != nil {
		// It travels by gossip, in a line.
		why = fmt.Sprintf("renewing it fails: %.300s", strings.ReplaceAll(c.failed.Error(), "\n", "; "))
	}
	return fmt.Sprintf("this host's certificate ends on %s, and then no other host believes it; %s", end.Format(time.DateOnly), why)
}

// Run renews the certificate whenever it is due, until ctx ends.
func (c *Keeper) Run(ctx context.Context) error {
	backoff := pause.Backoff{First: renewPauseFirst, Max: renewPauseMax}
	for ctx.Err() == nil {
		if time.Until(c.end()) > pki.RenewBefore {
			pause.For(ctx, renewCheckEvery)
			continue
		}
		err := c.renew(ctx)
		if ctx.Err() != nil {
			return nil
		}
		c.mu.Lock()
		c.failed = err
		c.mu.Unlock()
		if err == nil {
			c.log.Info("host certificate renewed", "ends", c.end())
			backoff.Reset()
			pause.For(ctx, renewPauseDone)
			continue
		}
		wait := backoff.Next()
		c.log.Warn("cannot renew host certificate; it is tried again", "ends", c.end(), "in", wait.String(), "err", err)
		pause.For(ctx, wait)
	}
	return nil
}

func (c *Keeper) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, renewTimeMax)
	defer cancel()
	if c.identity().Trust.Serial > 0 {
		changed, _, err := c.refresh(ctx, true)
		if err == nil && !changed {
			err = errors.New("only hosts with an outdated state answer")
		}
		return err
	}
	c.changing.Lock()
	defer c.changing.Unlock()
	id := c.identity()
	csr, err := pki.ProofCSR(id.Key, id.HostID, id.Name)
	if err != nil {
		return err
	}
	if id.Cert, err = c.Sign(ctx, csr, id.Cert); err != nil {
		return err
	}
	return c.take(id.Credentials())
}

// take puts credentials into use. changing is held.
func (c *Keeper) take(next pki.Credentials) error {
	// The certificate is checked as other hosts check it before it is saved.
	if err := c.Use(next); err != nil {
		return err
	}
	if err := c.Save(next); err != nil {
		return err
	}
	id := c.identity()
	id.SetCredentials(next)
	return c.serve(id)
}
