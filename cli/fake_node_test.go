package cli

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
)

// fakeNodes are the nodes' power states and consoles on the fake host.
type fakeNodes struct {
	to   map[string]string // by name: the state that a node is on its way to
	said int               // parts of the console that were asked for
	used int               // looks at what nodes use
}

func (f *fakeAPI) nodeRoutes(m *http.ServeMux) {
	m.HandleFunc("POST "+api.PathReservations+"/{ref}/power", f.power)
	m.HandleFunc("POST "+api.PathReservations+"/{ref}/reinstall", f.reinstall)
	m.HandleFunc("GET "+api.PathReservations+"/{ref}/nodes/{node}/console", f.console)
	m.HandleFunc("GET "+api.PathReservations+"/{ref}/nodes/{node}/terminal", f.terminal)
	m.HandleFunc("GET "+api.PathReservations+"/{ref}/usage", f.usage)
}

func (f *fakeAPI) power(w http.ResponseWriter, q *http.Request) {
	r := f.find(q.PathValue("ref"))
	var req api.PowerRequest
	switch {
	case r == nil:
		fakeProblem(w, 404, api.CodeNotFound, fmt.Sprintf("there is no reservation %q", q.PathValue("ref")), "")
		return
	case !fakeRead(w, q, &req) || fakeInvalid(w, req.Validate()):
		return
	case r.State != api.StateActive:
		fakeProblem(w, 409, api.CodeConflict, fmt.Sprintf("%s is %s: its nodes do not run", r.Name, r.State), "wait until it is ready: vcnctl watch "+r.Name)
		return
	}
	f.nodes.to = map[string]string{}
	for i, name := range req.Nodes {
		j := slices.IndexFunc(r.Nodes, func(n api.Node) bool { return n.Name == name })
		if j < 0 {
			fakeInvalid(w, []api.FieldError{{Field: fmt.Sprintf("nodes[%d]", i), Value: name, Want: "a node of " + r.Name + ": frontend, compute-0, compute-1"}})
			return
		}
		n := &r.Nodes[j]
		n.State, n.Stopped, n.Message, f.nodes.to[name] = "stopping", false, "restarted by project studio", "ready"
		switch req.Action {
		case api.PowerStop:
			n.Message, f.nodes.to[name] = "stopped by project studio", "stopped"
		case api.PowerStart:
			n.State, n.Message = "starting", "started by project studio"
		}
	}
	f.index++
	fakeAnswer(w, 202, r)
}

func (f *fakeAPI) reinstall(w http.ResponseWriter, q *http.Request) {
	r := f.find(q.PathValue("ref"))
	var req api.ReinstallRequest
	if !fakeRead(w, q, &req) || fakeInvalid(w, req.Validate()) {
		return
	}
	f.nodes.to = map[string]string{}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		switch {
		case !slices.Contains(req.Nodes, n.Name):
		case n.Outdated:
			n.NotRenewed = "No space left on device"
		case n.Role == api.RoleFrontend:
			fakeProblem(w, 409, api.CodeConflict, "frontend has the homes of all users on its disk: it cannot get a new one", "")
			return
		default:
			n.State, n.Renewing, n.Message, f.nodes.to[n.Name] = "draining", true, "it is in use: jobs 7", "ready"
		}
	}
	f.index++
	fakeAnswer(w, 202, r)
}

// stepNodes moves nodes on that are on their way to another state.
func (f *fakeAPI) stepNodes(r *api.Reservation, at time.Time) bool {
	moved := false
	for i := range r.Nodes {
		n := &r.Nodes[i]
		to := f.nodes.to[n.Name]
		switch {
		case to == "" || nodeState(*n) == to:
			continue
		case to == "stopped":
			n.Stopped = true
		case n.State == "booting":
			n.State, n.Renewing = to, false
		default:
			n.State, n.Message = "booting", ""
		}
		n.Since, moved = at, true
	}
	return moved
}

// console has three lines, then one more, and is then gone.
func (f *fakeAPI) console(w http.ResponseWriter, q *http.Request) {
	r := f.find(q.PathValue("ref"))
	if r == nil || !slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return n.Name == q.PathValue("node") }) {
		fakeProblem(w, 404, api.CodeNotFound, fmt.Sprintf("%s has no node %s", q.PathValue("ref"), q.PathValue("node")), "it has frontend, compute-0")
		return
	}
	if q.URL.Query().Get("after") == "" {
		lines := []string{"[    0.000000] Linux version 6.1\r\n", "[\x1b[0;32m  OK  \x1b[0m] Started slurmd\r\n", "mine login: "}
		f.nodes.said = 0
		if q.URL.Query().Get("lines") == "1" {
			lines = lines[2:]
		}
		fakeAnswer(w, 200, api.Console{Text: strings.Join(lines, ""), Position: "7-90"})
		return
	}
	if f.nodes.said++; f.nodes.said > 1 {
		fakeProblem(w, 404, api.CodeNotFound, "there is no console of "+q.PathValue("node")+" on host h2", "")
		return
	}
	fakeAnswer(w, 200, api.Console{Text: "\r\n[  312.0] reboot: Power down\r\n", Position: "7-120"})
}

// usage is of nodes that have four seconds between two looks, in which compute-1 computes for
// two; the host of the last worker is silent.
func (f *fakeAPI) usage(w http.ResponseWriter, q *http.Request) {
	r := f.find(q.PathValue("ref"))
	switch {
	case r == nil:
		fakeProblem(w, 404, api.CodeNotFound, fmt.Sprintf("there is no reservation %q", q.PathValue("ref")), "")
		return
	case r.State != api.StateActive:
		fakeProblem(w, 409, api.CodeConflict, fmt.Sprintf("%s is %s: its nodes do not run", r.Name, r.State), "")
		return
	}
	f.nodes.used++
	look := int64(f.nodes.used)
	out := api.Usage{ID: r.ID, Name: r.Name}
	if q.URL.Query().Has("history") { // the workers get busier for ten minutes, with a gap
		out.History = &api.LoadHistory{Frontend: []api.LoadSample{{Time: fakeNow, CPUs: 1, MemoryBytes: 4, MemoryUsedBytes: 1}}}
		for i := range 21 {
			if i/4 != 2 {
				out.History.Workers = append(out.History.Workers, api.LoadSample{Time: fakeNow.Add(time.Duration(i-20) * api.LoadStep), CPUs: 2, BusyCPUs: float64(i) / 10, DiskBytes: float64(20-i) * 1024})
			}
		}
	}
	for i, n := range r.Nodes {
		u := api.NodeUsage{Name: n.Name, Host: n.Host, State: n.State}
		if n.Role == api.RoleFrontend {
			u.DiskWarning = "the disk at /data is nearly full"
			out.FileSystems = []api.FileSystem{{Node: n.Name, Path: "/", UsedBytes: 1 << 30, FreeBytes: 3 << 30}, {Node: n.Name, Path: "/data", UsedBytes: 95 << 30, FreeBytes: 5 << 30}}
		}
		if i > 1 && i == len(r.Nodes)-1 {
			u.Message = "host h2 does not answer"
			out.Nodes = append(out.Nodes, u)
			continue
		}
		busy := int64(i)
		u.Counters = &api.Counters{Time: fakeNow.Add(4 * time.Duration(look) * time.Second), Started: fakeNow, CPUs: 1, MemoryBytes: 512 << 20,
			CPUSeconds: 2 * float64(look*busy), DiskWrittenBytes: 6 << 20 * look * busy, DiskWrites: look, ReceivedBytes: 4000 * look}
		if used := int64(100<<20 + i); i == 0 {
			u.Counters.MemoryUsedBytes = &used
		}
		out.Nodes = append(out.Nodes, u)
	}
	fakeAnswer(w, 200, out)
}
