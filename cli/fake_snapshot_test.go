package cli

import (
	"encoding/json"
	"io"
	"net/http"

	"vcn/api"
	"vcn/api/snapshot"
)

func (f *fakeAPI) snapshotRoutes(m *http.ServeMux) {
	about := api.Snapshot{Cluster: "lab", ClusterID: f.id, Time: fakeNow, Index: 42, Hosts: 4, Reservations: 2, Version: "0.1", Content: "c"}
	var publicKey string
	m.HandleFunc("PUT "+api.PathSnapshotKey, func(w http.ResponseWriter, r *http.Request) {
		var k api.SnapshotKey
		if err := json.NewDecoder(r.Body).Decode(&k); err != nil {
			panic(err)
		}
		if publicKey != "" && publicKey != k.PublicKey && !k.Replace {
			fakeProblem(w, 409, api.CodeConflict, "snapshots are sealed to another key already", "")
			return
		}
		publicKey = k.PublicKey
		fakeAnswer(w, 200, k)
	})
	m.HandleFunc("GET "+api.PathSnapshot, func(w http.ResponseWriter, _ *http.Request) {
		file, err := snapshot.Pack(about, func(w io.Writer) error { _, err := io.WriteString(w, "state"); return err })
		if err == nil && publicKey != "" {
			file, err = snapshot.Seal(file, publicKey)
		}
		if err != nil {
			panic(err)
		}
		w.Write(file)
	})
	m.HandleFunc("GET "+api.PathSnapshots, func(w http.ResponseWriter, _ *http.Request) {
		one := about
		one.SizeBytes = 4096
		fakeAnswer(w, 200, api.List[api.SnapshotCopy]{Items: []api.SnapshotCopy{{Snapshot: one, Host: "h3", File: "/var/lib/vcn/snapshots/a.vcnsnapshot", Current: true}}})
	})
}

// doctorRoutes has a host that keeps something until it is allowed to remove it.
func (f *fakeAPI) doctorRoutes(m *http.ServeMux) {
	found := []api.Finding{
		{Kind: api.FindingHost, Host: "h4", Problem: "it is dead since 2026-11-23T08:00:00Z", Remedy: "start it"},
		{Kind: api.FindingKept, Host: "h3", Problem: "it keeps 2 things", Things: []string{"node r9/frontend", "volume v9"}, Remedy: "save them", Fixable: true},
	}
	m.HandleFunc("GET "+api.PathDoctor, func(w http.ResponseWriter, _ *http.Request) {
		fakeAnswer(w, 200, api.List[api.Finding]{Items: found})
	})
	m.HandleFunc("POST "+api.PathDoctor+"/fix", func(w http.ResponseWriter, _ *http.Request) {
		fakeAnswer(w, 202, api.List[api.Finding]{Items: found[1:]})
		found = nil
	})
}
