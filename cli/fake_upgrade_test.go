package cli

import (
	"encoding/json"
	"net/http"
	"slices"

	"vcn/api"
)

// oldHosts are hosts that run 0.1, and on which 0.2 is installed. The leader is the first.
func oldHosts() []api.Host {
	hosts := []api.Host{{ID: "1", Name: "h1", Raft: "leader"}, {ID: "2", Name: "h2", Raft: "voter"}, {ID: "3", Name: "h3", Raft: "voter"}, {ID: "4", Name: "h4", Raft: "follower"}}
	for i := range hosts {
		h, started := &hosts[i], fakeNow
		h.Status, h.Version, h.Newer, h.Ready, h.Started = "alive", "0.1", "0.2", true, &started
	}
	hosts[1].NewerForTarget = "0.2"
	return hosts
}

// heardHosts are the old hosts as the leader sees them. After a restart, a host whose address is "late" is unknown for
// some lists, and one whose address is "lost" for ever.
func (f *fakeAPI) heardHosts() []api.Host {
	if f.deaf == 0 {
		return f.old
	}
	f.deaf--
	hosts := slices.Clone(f.old)
	for i, h := range hosts {
		if h.Address == "late" || h.Address == "lost" {
			hosts[i].Status = "unknown"
		}
		if h.Address == "lost" {
			f.old[i] = hosts[i]
		}
	}
	return hosts
}

// restartHost restarts a host at once. A leader hands its office to the next host. A host whose
// address is "broken" does not come back.
func (f *fakeAPI) restartHost(w http.ResponseWriter, r *http.Request) {
	var req api.RestartRequest
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		fakeProblem(w, 422, api.CodeInvalid, err.Error(), "")
		return
	}
	f.deaf = 3
	for i := range f.old {
		h := &f.old[i]
		switch {
		case h.ID != r.PathValue("id"):
		case req.Target:
			h.NewerForTarget = ""
		case h.Address == "broken":
			h.Status = "dead"
		default:
			again := h.Started.Add(1)
			h.Version, h.Newer, h.Started = h.Newer, "", &again
			if h.Raft == "leader" {
				h.Raft, f.old[i+1].Raft = "voter", "leader"
			}
		}
	}
	w.WriteHeader(http.StatusAccepted)
}
