package webcert

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/internal/hostroute"
)

const (
	pathRecord = "/internal/pages/certificate" // GET record
	pathAnswer = "/internal/pages/answer"      // PUT the certificate and key that answer a challenge, in PEM

	callTimeMax  = 5 * time.Second
	bodyBytesMax = 256 << 10
)

// Peer is another host that uses ACME.
type Peer struct {
	HostID string
	Wish   string // its Keeper's
}

// answer is what the ACME server is shown while it checks a name.
type answer struct {
	cert  *tls.Certificate
	until time.Time
}

// Register adds the routes to the handler of the listener between hosts. Any host may serve the pages, so any host
// may have their key.
func (k *Keeper) Register(mux *hostroute.Mux) {
	mux.Handle("GET "+pathRecord, hostroute.AnyHost, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(k.kept()) // the other host sees a broken body as its own error
	})
	mux.Handle("PUT "+pathAnswer, hostroute.AnyHost, func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyBytesMax))
		if err == nil {
			err = k.takeAnswer(text)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
}

func (k *Keeper) takeAnswer(text []byte) error {
	cert, err := parse(text, text)
	if err != nil {
		return err
	}
	name := cert.Leaf.DNSNames[0]
	if !slices.Contains(k.cfg.ACME.Names, name) {
		return fmt.Errorf("%q is not among this host's pages.acme.names", name)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.answers[name] = answer{cert, time.Now().Add(orderTimeMax)}
	return nil
}

func (k *Keeper) answerFor(name string) (*tls.Certificate, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if a := k.answers[strings.ToLower(name)]; time.Now().Before(a.until) {
		return a.cert, nil
	}
	return nil, fmt.Errorf("no challenge of ACME is open for %q", name)
}

// spreadAnswer gives the answer to all hosts, because the name may lead to any of them. A host that
// does not take it may not be behind the name.
func (k *Keeper) spreadAnswer(ctx context.Context, text []byte) error {
	var wg sync.WaitGroup
	for _, p := range k.cfg.Peers() {
		wg.Go(func() {
			if _, err := k.call(ctx, http.MethodPut, p.HostID, pathAnswer, text); err != nil {
				k.cfg.Log.Info("a host cannot answer the challenge of ACME", "peer", p.HostID, "err", err)
			}
		})
	}
	wg.Wait()
	return k.takeAnswer(text)
}

func (k *Keeper) recordOf(ctx context.Context, host string) (r record, err error) {
	body, err := k.call(ctx, http.MethodGet, host, pathRecord, nil)
	if err == nil {
		err = json.Unmarshal(body, &r)
	}
	return r, err
}

func (k *Keeper) call(ctx context.Context, method, host, path string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeMax)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "https://"+host+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	res, err := k.cfg.HTTPClient(host).Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	got, err := io.ReadAll(io.LimitReader(res.Body, bodyBytesMax))
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", res.Status, bytes.TrimSpace(got))
	}
	return got, err
}
