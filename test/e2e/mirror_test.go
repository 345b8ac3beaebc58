//go:build rooted && scenarios

package e2e

import (
	"cmp"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/hostops/images"
	"vcn/rolls"
	"vcn/test/testbed"
)

// mirror is a site's mirror of Debian, with the packages of one cluster. It serves one of two states.
type mirror struct {
	dir       string
	updated   atomic.Bool
	hostsURL  string
	newKernel string // as uname -r has it
}

// newMirror makes both states for a cluster with some rolls; see testdata/make-mirror. Hosts can read it at once.
func newMirror(t *testing.T, names []string, morePackages ...string) *mirror {
	t.Helper()
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	system, err := rolls.ParseSystem(cmp.Or(guestSystem, api.OSDebian13))
	if err != nil {
		t.Fatal(err)
	}
	m := &mirror{dir: t.TempDir()}
	args := append([]string{filepath.Join("testdata", "make-mirror"), m.dir, filepath.Join(places.root, "mirror-"+system.Codename())}, morePackages...)
	for _, appliance := range []string{api.FrontendName, rolls.ApplianceWorker} {
		recipe, err := catalog.Resolve(names, appliance)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range recipe.On(system).Packages() {
			args = append(args, p.Name)
		}
	}
	sources, err := images.Mirrors(t.Context(), system)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(sources, "\n")+"\n"), os.Stderr
	kernel, err := cmd.Output()
	if err != nil {
		t.Fatalf("make the mirror: %v", err)
	}
	m.newKernel = strings.TrimSpace(string(kernel))
	m.hostsURL = m.serve(t, "127.0.0.1:0") // hosts fetch packages in this machine's namespace
	return m
}

// serve serves the mirror at one more address, and returns its URL.
func (m *mirror) serve(t *testing.T, address string) string {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ReadHeaderTimeout: askMax, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		state := "before"
		if m.updated.Load() {
			state = "after"
		}
		r.Header.Del("If-Modified-Since") // both states were made at the same time
		http.FileServer(http.Dir(filepath.Join(m.dir, state))).ServeHTTP(w, r)
	})}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return "http://" + listener.Addr().String() + "/"
}

// asOnlySource has hosts and nodes use the mirror. No other test gets its packages, or the images that are made of them.
func (m *mirror) asOnlySource(c *testbed.Config) {
	source := func(url string) []string { return []string{"deb [trusted=yes] " + url + " ./"} }
	c.Golden = ""
	c.Images, c.ImageCache = filepath.Join(places.slot, "images"), filepath.Join(places.slot, "cache")
	c.Nodes = func(public string) config.Nodes {
		return config.Nodes{Resolvers: []string{public}, TimeServers: []string{public}, PackageSources: source("http://" + public + "/")}
	}
	c.Configure = func(c *config.Config) { c.Images.Sources = source(m.hostsURL) }
}
