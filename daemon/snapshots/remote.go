package snapshots

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/internal/hostroute"
	"vcn/internal/limit"
)

const (
	// pathSnapshots is where hosts ask each other what copies of the control state they keep
	// (GET), and where the leader has them keep another (PUT), seal them to a public key (POST), or remove the plain
	// ones with a list of indexes (DELETE).
	pathSnapshots = "/internal/snapshots"

	snapshotBytesMax = 1 << 30
	snapshotsAskMax  = 5 * time.Second
)

// Remote implements Hosts over the listener between hosts.
type Remote struct {
	Peers      func() []Peer                  // the living hosts
	HTTPClient func(host string) *http.Client // reaches only the host with this id
}

// Living lists the hosts that answer.
func (h Remote) Living() []Peer { return h.Peers() }

// List asks a host what it keeps.
func (h Remote) List(ctx context.Context, host string) ([]api.SnapshotCopy, error) {
	var list api.List[api.SnapshotCopy]
	body, err := h.call(ctx, http.MethodGet, host, nil)
	if err == nil {
		err = json.Unmarshal(body, &list)
	}
	return list.Items, err
}

// Send has a host keep a snapshot.
func (h Remote) Send(ctx context.Context, host string, file []byte) error {
	_, err := h.call(ctx, http.MethodPut, host, file)
	return err
}

// Seal has a host seal what it keeps.
func (h Remote) Seal(ctx context.Context, host, publicKey string) error {
	_, err := h.call(ctx, http.MethodPost, host, []byte(publicKey))
	return err
}

// errNoMethod is the answer of a host of release 0.6 to DELETE.
var errNoMethod = errors.New("the host does not know this request")

// RemovePlain has a host remove plain snapshots. A host of release 0.6 keeps them until it is upgraded, which is no error.
func (h Remote) RemovePlain(ctx context.Context, host string, indexes []uint64) error {
	body, err := json.Marshal(indexes)
	if err == nil {
		_, err = h.call(ctx, http.MethodDelete, host, body)
	}
	if errors.Is(err, errNoMethod) {
		return nil
	}
	return err
}

func (h Remote) call(ctx context.Context, method, host string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+host+pathSnapshots, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	res, err := h.HTTPClient(host).Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusMethodNotAllowed {
		return nil, errNoMethod
	}
	answer, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	if err == nil && res.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(answer)))
	}
	return answer, err
}

// Server answers the Remotes of other hosts.
type Server struct {
	Store *Store
	Log   *slog.Logger
}

// Register adds the routes to the handler of the listener between hosts.
func (s Server) Register(mux *hostroute.Mux) {
	mux.Handle("GET "+pathSnapshots, hostroute.Peers, s.serveCopies)
	mux.Handle("PUT "+pathSnapshots, hostroute.Leader, s.obey(s.Store.Save))
	mux.Handle("POST "+pathSnapshots, hostroute.Leader, s.obey(func(publicKey []byte) error { return s.Store.Seal(string(publicKey)) }))
	mux.Handle("DELETE "+pathSnapshots, hostroute.Leader, s.obey(s.removePlain))
}

func (s Server) removePlain(body []byte) error {
	var indexes []uint64
	if err := json.Unmarshal(body, &indexes); err != nil {
		return fmt.Errorf("read the indexes of the snapshots to remove: %w", err)
	}
	s.Log.Info("removing plain snapshots, because this host is no raft peer", "count", len(indexes))
	return s.Store.RemovePlain(indexes)
}

// serveCopies tells another host what this one keeps.
func (s Server) serveCopies(w http.ResponseWriter, _ *http.Request) {
	list, err := s.Store.List()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(api.List[api.SnapshotCopy]{Items: list}); err != nil {
		s.Log.Debug("cannot send list of snapshots", "err", err)
	}
}

// obey returns a handler that gives do what the leader sends.
func (s Server) obey(do func(body []byte) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, snapshotBytesMax))
		if err == nil {
			err = do(body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}
}

// List asks all living hosts what they keep, and returns it newest first. A host that
// does not answer is left out, and named in the error if no other answers.
func (k *Keeper) List(ctx context.Context) ([]api.SnapshotCopy, error) {
	v := k.State()
	digest, err := v.Digest()
	if err != nil {
		return nil, err
	}
	defer limit.Yield(ctx)()
	ctx, cancel := context.WithTimeout(ctx, snapshotsAskMax)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	var out []api.SnapshotCopy
	var failed error
	for _, p := range k.Hosts.Living() {
		wg.Go(func() {
			list, err := k.Hosts.List(ctx, p.HostID)
			h, _ := v.Host(p.HostID)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = errors.Join(failed, fmt.Errorf("ask host %s: %w", cmp.Or(h.Name, p.HostID), err))
			}
			for _, c := range list {
				c.Host, c.Current = cmp.Or(h.Name, p.HostID), c.Content == digest
				c.Backup = k.backupOf(c.Snapshot)
				out = append(out, c)
			}
		})
	}
	wg.Wait()
	slices.SortFunc(out, func(a, b api.SnapshotCopy) int {
		return cmp.Or(b.Time.Compare(a.Time), cmp.Compare(a.Host, b.Host))
	})
	if len(out) > 0 {
		return out, nil
	}
	return nil, failed
}
