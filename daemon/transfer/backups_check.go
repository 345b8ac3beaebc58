package transfer

import (
	"context"
	"encoding/json"
	"net/http"

	"vcn/hostops"
)

// pathCheckBackups is where a leader without the password of the backups has them checked: POST hostops.CheckSpec
// answers hostops.Damage.
const pathCheckBackups = pathBackups + "/check"

// Check is hostops.Backups.
func (b RemoteBackups) Check(ctx context.Context, s hostops.CheckSpec) (damage hostops.Damage, err error) {
	body, err := json.Marshal(s)
	if err != nil {
		return damage, err
	}
	answer, err := b.askAny(ctx, http.MethodPost, pathCheckBackups, body)
	if err == nil {
		err = json.Unmarshal(answer, &damage)
	}
	return damage, err
}

func (s Server) serveCheckBackups(w http.ResponseWriter, r *http.Request) {
	var spec hostops.CheckSpec
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, backupsBytesMax)).Decode(&spec); err != nil {
		http.Error(w, "read what to check: "+err.Error(), http.StatusBadRequest)
		return
	}
	damage, err := s.Backups.Check(r.Context(), spec)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	_ = json.NewEncoder(w).Encode(damage) // the other host sees it if this fails
}
