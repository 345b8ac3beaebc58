package audit

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"vcn/internal/hostroute"
	"vcn/internal/pause"
)

// The routes between Raft peers.
const (
	pathHours   = "/internal/audit/hours"   // GET []hour
	pathRecords = "/internal/audit/records" // GET []record (?hour= &after=); POST []record
)

const (
	sendTimeMax, askTimeMax = time.Second, time.Minute
	partBytes, bodyBytesMax = 1 << 20, 32 << 20
	// A peer compares its copy with the others' every compareEvery. It does so at once when the group has
	// changed, which it sees within lookEvery, and after retryEvery if a peer has not answered.
	compareEvery, retryEvery, lookEvery = 5 * time.Minute, 30 * time.Second, 3 * time.Second
)

// Peers is this host's way to the other members of the Raft group.
type Peers interface {
	// Others returns the ids of those that live, in order. It returns none on a host outside the group.
	Others() []string
	// HTTPClient reaches only the host with this id.
	HTTPClient(host string) *http.Client
}

// Register adds the routes to the handler of the listener between hosts. Only peers may use them: any other
// host could read the trail, or add to it.
func (t *Trail) Register(mux *hostroute.Mux) {
	route := func(pattern string, serve func(*http.Request) (any, error)) {
		mux.Handle(pattern, hostroute.Peers, func(w http.ResponseWriter, r *http.Request) {
			// A trail is kept from former peers, too, and during an upgrade from hosts that only pass for peers.
			if !slices.Contains(t.cfg.Peers.Others(), hostroute.SenderOf(r.Context()).Host) {
				http.Error(w, "only Raft peers keep the audit trail", http.StatusForbidden)
				return
			}
			t.answerInJSON(serve)(w, r)
		})
	}
	route("GET "+pathHours, func(*http.Request) (any, error) {
		hours, _, err := t.store.hours()
		return hours, err
	})
	route("GET "+pathRecords, func(r *http.Request) (any, error) {
		start, err1 := strconv.ParseUint(r.FormValue("hour"), 10, 64)
		after, err2 := hex.DecodeString(r.FormValue("after"))
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		return t.store.records(hour{Start: start}, after, partBytes)
	})
	route("POST "+pathRecords, func(r *http.Request) (any, error) {
		var records []record
		if err := json.NewDecoder(io.LimitReader(r.Body, bodyBytesMax)).Decode(&records); err != nil {
			return nil, err
		}
		return nil, t.store.add(records)
	})
}

// answerInJSON returns a handler that sends the result of serve.
func (t *Trail) answerInJSON(serve func(*http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		answer, err := serve(r)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else if err := json.NewEncoder(w).Encode(answer); err != nil {
			t.cfg.Log.Debug("cannot answer a peer", "err", err)
		}
	}
}

// call sends a request to a peer, and reads its answer into out.
func (t *Trail) call(ctx context.Context, host, method, path string, body []byte, out any) error {
	ctx, cancel := context.WithTimeout(ctx, askTimeMax)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "https://"+host+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	res, err := t.cfg.Peers.HTTPClient(host).Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("host %s answers %s", host, res.Status)
	}
	return json.NewDecoder(io.LimitReader(res.Body, bodyBytesMax)).Decode(out)
}

// send gives the peers entries that are not in Raft's log. A peer that misses them fetches them later.
func (t *Trail) send(ctx context.Context, records []record) {
	if len(records) == 0 || t.cfg.Peers == nil {
		return
	}
	body, _ := json.Marshal(records) // of bytes: it cannot fail
	ctx, cancel := context.WithTimeout(ctx, sendTimeMax)
	defer cancel()
	var wg sync.WaitGroup
	for _, host := range t.cfg.Peers.Others() {
		wg.Go(func() {
			if err := t.call(ctx, host, http.MethodPost, pathRecords, body, new(struct{})); err != nil {
				t.cfg.Log.Debug("cannot send entries of the audit trail", "to", host, "err", err)
			}
		})
	}
	wg.Wait()
}

// follow fetches what this host lacks, until ctx ends.
func (t *Trail) follow(ctx context.Context) {
	var compared []string
	var due time.Time
	for pause.For(ctx, lookEvery) {
		others := t.cfg.Peers.Others()
		if slices.Equal(others, compared) && time.Now().Before(due) {
			continue
		}
		compared, due = others, time.Now().Add(compareEvery)
		for _, host := range others {
			if err := t.fetch(ctx, host); err != nil {
				t.cfg.Log.Debug("cannot fetch entries of the audit trail", "from", host, "err", err)
				due = time.Now().Add(retryEvery)
			}
		}
	}
}

// fetch adds the entries of each hour in which a peer's copy differs, the latest hour first.
func (t *Trail) fetch(ctx context.Context, host string) error {
	var theirs []hour
	if err := t.call(ctx, host, http.MethodGet, pathHours, nil, &theirs); err != nil {
		return err
	}
	own, trimmed, err := t.store.hours()
	if err != nil {
		return err
	}
	have := map[uint64]hour{}
	for _, h := range own {
		have[h.Start] = h
	}
	for _, h := range slices.Backward(theirs) {
		if o := have[h.Start]; h.Start < trimmed || o.Count == h.Count && o.Sum == h.Sum {
			continue
		}
		if err := t.fetchHour(ctx, host, h); err != nil {
			return err
		}
	}
	return nil
}

func (t *Trail) fetchHour(ctx context.Context, host string, h hour) error {
	for after := []byte(nil); ; {
		var part []record
		err := t.call(ctx, host, http.MethodGet, fmt.Sprintf("%s?hour=%d&after=%x", pathRecords, h.Start, after), nil, &part)
		if err != nil || len(part) == 0 {
			return err
		}
		if err := t.store.add(part); err != nil {
			return err
		}
		after = part[len(part)-1].Key
	}
}
