package cli

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"vcn/api"
)

// fakeHosts is what was done to hosts, by name.
type fakeHosts struct {
	cordons     map[string]*api.Cordon
	maintenance []api.Maintenance // of h1
	drain       string            // state of h1's
}

func (f *fakeAPI) hostRoutes(m *http.ServeMux) {
	f.serviced.cordons = map[string]*api.Cordon{}
	f.installRoutes(m)
	m.HandleFunc("GET "+api.PathHosts, func(w http.ResponseWriter, _ *http.Request) {
		fakeAnswer(w, 200, api.List[api.Host]{Items: f.hosts()})
	})
	m.HandleFunc("POST "+api.PathHosts+"/{ref}/forget", f.forget)
	m.HandleFunc("POST "+api.PathHosts+"/{ref}/maintenance", f.maintain)
	m.HandleFunc(api.PathHosts+"/{ref}/drain", f.drain)
	m.HandleFunc("GET "+api.PathHosts+"/h1/guests", func(w http.ResponseWriter, _ *http.Request) {
		used := &api.Counters{Started: fakeNow.Add(-time.Minute), Time: fakeNow, CPUs: 2, CPUSeconds: 30}
		fakeAnswer(w, 200, api.List[api.Guest]{Items: []api.Guest{{NodeUsage: api.NodeUsage{Name: "frontend", State: "ready", Counters: used},
			Project: "studio", Cluster: "mine", CPUs: 2, MemoryBytes: 1 << 30, DiskBytes: 4 << 30}}})
	})
	m.HandleFunc(api.PathPools, f.pools)
	m.HandleFunc(api.PathPools+"/remove", f.pools)
	m.HandleFunc("DELETE "+api.PathHosts+"/{ref}/maintenance/{id}", func(w http.ResponseWriter, r *http.Request) {
		f.serviced.maintenance = slices.DeleteFunc(f.serviced.maintenance, func(m api.Maintenance) bool { return m.ID == r.PathValue("id") })
		w.WriteHeader(204)
	})
	m.HandleFunc("POST "+api.PathHosts+"/{ref}/cordon", f.toHost(func(w http.ResponseWriter, r *http.Request, name string) bool {
		var req api.CordonRequest
		if !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
			return false
		}
		f.serviced.cordons[name] = &api.Cordon{Reason: req.Reason, By: "an operator", Since: fakeNow}
		return true
	}))
	m.HandleFunc("POST "+api.PathHosts+"/{ref}/uncordon", f.toHost(func(w http.ResponseWriter, r *http.Request, name string) bool {
		var req api.UncordonRequest
		if !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
			return false
		}
		delete(f.serviced.cordons, name)
		return true
	}))
}

// forget loses h2, which is dead, and all that is on it.
func (f *fakeAPI) forget(w http.ResponseWriter, r *http.Request) {
	var req api.ForgetRequest
	if !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
		return
	}
	if r.PathValue("ref") == "h1" {
		fakeProblem(w, 409, api.CodeConflict, "host h1 is alive", "stop vcnd on it for good")
		return
	}
	fakeAnswer(w, 200, api.HostLoss{Host: "h2", Volumes: []string{"studio/course"}, Reservations: []api.ReservationLoss{
		{ID: "r1", Name: "mine", Project: "studio", State: api.StateActive, Disks: []string{"frontend", "compute-1"}, Effect: "it fails: the disk of its frontend is lost", Fails: true},
		{ID: "r2", Name: "later", Project: "studio", State: api.StateBooked, Disks: []string{}, Effect: "it moves to other hosts, if they have room"}}})
}

// drain moves one node with the second look.
func (f *fakeAPI) drain(w http.ResponseWriter, r *http.Request) {
	d := api.Drain{Host: "h1", State: api.DrainNone, Stay: 1, Nodes: []api.DrainNode{{Cluster: "studio/mine", Node: "frontend", Why: "its disk is here"},
		{Cluster: "studio/mine", Node: "compute-1", Moves: true, Seconds: 31}}}
	switch r.Method {
	case http.MethodDelete:
		f.serviced.drain = ""
		w.WriteHeader(204)
		return
	case http.MethodPost:
		f.serviced.drain = api.DrainRunning
	case http.MethodGet:
		if f.serviced.drain == api.DrainDone {
			d.Nodes = d.Nodes[:1]
		}
	}
	if f.serviced.drain != "" {
		d.State = f.serviced.drain
		if r.Method == http.MethodGet {
			f.serviced.drain = api.DrainDone
		}
	}
	if r.PathValue("ref") == "h2" {
		d = api.Drain{Host: "h2", State: api.DrainRunning, Blocked: true, Nodes: []api.DrainNode{}, Disks: []api.DrainDisks{{Project: "studio", Name: "course", Size: 1 << 30},
			{Project: "studio", Name: "mine", State: api.StateParked, Nodes: []string{"frontend", "c-0", "c-1", "c-2", "c-3"}, Size: 20 << 30, Until: &fakeNow}}}
	}
	fakeAnswer(w, 200, d)
}

func (f *fakeAPI) maintain(w http.ResponseWriter, r *http.Request) {
	var req api.MaintenanceRequest
	if !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
		return
	}
	start, end, err := req.Window(fakeNow)
	if err != nil {
		fakeProblem(w, 422, api.CodeInvalid, err.Error(), "")
		return
	}
	p := api.MaintenancePlan{Maintenance: api.Maintenance{ID: fmt.Sprint("m", len(f.serviced.maintenance)), Host: "h1", Start: start, End: end, Reason: req.Reason, By: "an operator"},
		Moves: []string{"studio/later"}, Stays: []string{}, Runs: []string{"studio/mine"}}
	if r.URL.Query().Get("dryRun") == "" {
		f.serviced.maintenance = append(f.serviced.maintenance, p.Maintenance)
	}
	fakeAnswer(w, 200, p)
}

// toHost makes a handler that does something to a host, and answers with the host.
func (f *fakeAPI) toHost(do func(w http.ResponseWriter, r *http.Request, name string) bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		name := r.PathValue("ref")
		for _, h := range f.hosts() {
			if h.Name != name {
				continue
			}
			if do(w, r, name) {
				h.Cordon = f.serviced.cordons[name]
				fakeAnswer(w, 200, h)
			}
			return
		}
		fakeProblem(w, 404, api.CodeNotFound, "there is no host "+name, "vcnctl host list shows those there are")
	}
}

func (f *fakeAPI) hosts() []api.Host {
	if f.old != nil {
		return f.heardHosts()
	}
	list := []api.Host{
		{ID: "1", Name: "h1", Classes: []api.Class{api.ClassGateway, api.ClassCompute}, APIAddress: f.URL, Status: "alive", Raft: "leader", CPUs: 8, FreeCPUs: 6, Memory: 16 * api.GiB, FreeMemory: 15*api.GiB + 512*api.MiB, Storage: 2 * api.TiB, FreeStorage: api.TiB, Accel: "tcg", Network: "vxlan", Version: "0.1", System: "debian-13"},
		{ID: "2", Name: "h2", Classes: []api.Class{api.ClassStorage}, APIAddress: "127.0.0.1:1", Status: "dead", Raft: "voter", Version: "0.1"},
	}
	list[0].Maintenance = f.serviced.maintenance
	for i := range list {
		list[i].Cordon = f.serviced.cordons[list[i].Name]
	}
	return list
}

func (f *fakeAPI) outOfService() (out []string) {
	for _, h := range f.hosts() {
		if h.Cordon != nil {
			out = append(out, h.Name+" is "+h.Cordon.String())
		}
	}
	return out
}
