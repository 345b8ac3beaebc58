package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"vcn/hostops"
)

const (
	// pathBackups is where a leader without the password of the backups lists them (GET, ?project=), and has some
	// forgotten (POST with their IDs).
	pathBackups     = "/internal/backups"
	pathPrune       = pathBackups + "/prune" // POST
	pathPruneFully  = pathPrune + "-fully"   // POST; the answer is false with noPrune
	backupsBytesMax = 256 << 20
	// repositoryTries is at how many hosts the repository may fail. One of them may merely lack a mount.
	repositoryTries = 3
)

var errRepository = errors.New("the repository fails")

// Backups is what the leader needs of hostops.Backups.
type Backups interface {
	List(ctx context.Context, project string) ([]hostops.Backup, error)
	Forget(ctx context.Context, ids []string) error
	Prune(ctx context.Context) error
	PruneFully(ctx context.Context) error
	Check(ctx context.Context, s hostops.CheckSpec) (hostops.Damage, error)
	SaveState(ctx context.Context, b hostops.StateBackup, file []byte) (id string, err error)
	ListStates(ctx context.Context, site string) ([]hostops.StateBackup, error)
}

// RemoteBackups is Backups by way of the first host that can reach the repository.
type RemoteBackups struct {
	Hosts      func() []string // IDs
	HTTPClient func(host string) *http.Client
}

// List is hostops.Backups.
func (b RemoteBackups) List(ctx context.Context, project string) (out []hostops.Backup, err error) {
	answer, err := b.askAny(ctx, http.MethodGet, pathBackups+"?project="+url.QueryEscape(project), nil)
	if err == nil {
		err = json.Unmarshal(answer, &out)
	}
	return out, err
}

// Forget is hostops.Backups.
func (b RemoteBackups) Forget(ctx context.Context, ids []string) error {
	body, err := json.Marshal(ids)
	if err == nil {
		_, err = b.askAny(ctx, http.MethodPost, pathBackups, body)
	}
	return err
}

// Prune is hostops.Backups.
func (b RemoteBackups) Prune(ctx context.Context) error {
	_, err := b.askAny(ctx, http.MethodPost, pathPrune, nil)
	return err
}

// PruneFully is hostops.Backups.
func (b RemoteBackups) PruneFully(ctx context.Context) error {
	var pruned bool
	answer, err := b.askAny(ctx, http.MethodPost, pathPruneFully, nil)
	if err == nil {
		err = json.Unmarshal(answer, &pruned)
	}
	if err == nil && !pruned {
		return hostops.ErrNoPrune
	}
	return err
}

// askAny passes over hosts that do not answer, or that have no repository. It prefers the repository's own error.
func (b RemoteBackups) askAny(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	failed, tries := errors.New("no living host has the section backup in its vcnd.yaml"), 0
	for _, host := range b.Hosts() {
		answer, err := b.ask(ctx, method, host, path, body)
		if err == nil {
			return answer, nil
		}
		if tries == 0 {
			failed = fmt.Errorf("ask host %s: %w", host, err)
		}
		if errors.Is(err, errRepository) {
			tries++
		}
		if tries == repositoryTries || ctx.Err() != nil {
			break
		}
	}
	return nil, failed
}

func (b RemoteBackups) ask(ctx context.Context, method, host, path string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+host+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	res, err := b.HTTPClient(host).Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusOK {
		return io.ReadAll(io.LimitReader(res.Body, backupsBytesMax))
	}
	why, _ := io.ReadAll(io.LimitReader(res.Body, wordsBytesMax))
	if res.StatusCode == http.StatusBadGateway {
		return nil, fmt.Errorf("%w: %s", errRepository, bytes.TrimSpace(why))
	}
	return nil, fmt.Errorf("it answers: %s", bytes.TrimSpace(why))
}

// needRepository refuses a request if this host has no repository.
func (s Server) needRepository(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s.Backups == nil {
			http.Error(w, "its vcnd.yaml names no repository of backups", http.StatusConflict)
			return
		}
		serve(w, r)
	}
}

func (s Server) serveBackups(w http.ResponseWriter, r *http.Request) {
	var ids []string
	var err error
	switch {
	case r.Method != http.MethodPost:
		var all []hostops.Backup
		if all, err = s.Backups.List(r.Context(), r.URL.Query().Get("project")); err == nil {
			_ = json.NewEncoder(w).Encode(all) // the other host sees it if this fails
		}
	case json.NewDecoder(http.MaxBytesReader(w, r.Body, backupsBytesMax)).Decode(&ids) != nil:
		http.Error(w, "want a list of IDs", http.StatusBadRequest)
	default:
		err = s.Backups.Forget(r.Context(), ids)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
	}
}

func (s Server) servePrune(w http.ResponseWriter, r *http.Request) {
	if err := s.Backups.Prune(r.Context()); err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
	}
}

func (s Server) servePruneFully(w http.ResponseWriter, r *http.Request) {
	err := s.Backups.PruneFully(r.Context())
	if err != nil && !errors.Is(err, hostops.ErrNoPrune) {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_ = json.NewEncoder(w).Encode(err == nil) // the other host sees it if this fails
}
