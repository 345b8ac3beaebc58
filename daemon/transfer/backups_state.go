package transfer

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"

	"vcn/hostops"
)

// pathStateBackups is where a leader without the password of the backups lists the snapshots of the control state
// (GET, ?site=), and has one stored (POST with a stateUpload, which answers its ID).
const pathStateBackups = "/internal/state-backups"

type stateUpload struct {
	Backup hostops.StateBackup
	File   []byte
}

// SaveState is hostops.Backups.
func (b RemoteBackups) SaveState(ctx context.Context, backup hostops.StateBackup, file []byte) (string, error) {
	body, err := json.Marshal(stateUpload{backup, file})
	if err != nil {
		return "", err
	}
	id, err := b.askAny(ctx, http.MethodPost, pathStateBackups, body)
	return string(id), err
}

// ListStates is hostops.Backups.
func (b RemoteBackups) ListStates(ctx context.Context, site string) (out []hostops.StateBackup, err error) {
	answer, err := b.askAny(ctx, http.MethodGet, pathStateBackups+"?site="+url.QueryEscape(site), nil)
	if err == nil {
		err = json.Unmarshal(answer, &out)
	}
	return out, err
}

func (s Server) serveSaveState(w http.ResponseWriter, r *http.Request) {
	var upload stateUpload
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, backupsBytesMax)).Decode(&upload); err != nil {
		http.Error(w, "read the snapshot: "+err.Error(), http.StatusBadRequest)
		return
	}
	id, err := s.Backups.SaveState(r.Context(), upload.Backup, upload.File)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_, _ = io.WriteString(w, id) // the other host sees it if this fails
}

func (s Server) serveListStates(w http.ResponseWriter, r *http.Request) {
	all, err := s.Backups.ListStates(r.Context(), r.URL.Query().Get("site"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_ = json.NewEncoder(w).Encode(all) // the other host sees it if this fails
}
