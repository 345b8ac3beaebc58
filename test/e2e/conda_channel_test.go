//go:build rooted && scenarios

package e2e

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"vcn/daemon/config"
	"vcn/test/testbed"
)

// startHostsWithChannel starts hosts whose site has a server with real packages of conda-forge, and with this
// machine's micromamba. The result stops that server.
func startHostsWithChannel(tb testing.TB, names ...string) (stop func() error) {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		tb.Fatalf("this scenario needs micromamba 2, and a way to conda-forge: %v", err)
	}
	program, err := os.ReadFile(micromamba)
	if err != nil {
		tb.Fatal(err)
	}
	packages := filepath.Join(places.cache, "conda", "pkgs")
	indexes := fetchPackages(tb, packages, names)
	mux := http.NewServeMux()
	mux.HandleFunc("/micromamba", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, micromamba) })
	mux.HandleFunc("/conda-forge/{subdir}/repodata.json", func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(indexes[r.PathValue("subdir")])
	})
	files := filesByName(tb, packages)
	mux.HandleFunc("/conda-forge/{subdir}/{file}", func(w http.ResponseWriter, r *http.Request) {
		if path, ok := files[r.PathValue("file")]; ok {
			http.ServeFile(w, r, path)
		} else {
			http.NotFound(w, r)
		}
	})
	address := onPublic(152, 8080)
	startHosts(tb, func(c *testbed.Config) {
		c.Nodes = func(public string) config.Nodes {
			n := nodesConfig(public)
			n.Conda = config.Conda{Micromamba: "http://" + address + "/micromamba", SHA256: fmt.Sprintf("%x", sha256.Sum256(program)),
				Channels: []string{"http://" + address + "/conda-forge"}}
			return n
		}
	})
	server := &http.Server{Handler: mux}
	go server.Serve(listenOutside(tb, address)[0])
	tb.Cleanup(func() { server.Close() })
	return server.Close
}

// condaRecord describes a package in repodata.json.
type condaRecord struct {
	File        string          `json:"fn"`
	Subdir      string          `json:"subdir"`
	Name        string          `json:"name"`
	Version     string          `json:"version"`
	Build       string          `json:"build"`
	BuildNumber int             `json:"build_number"`
	Depends     []string        `json:"depends"`
	Noarch      json.RawMessage `json:"noarch,omitempty"`
	SHA256      string          `json:"sha256"`
	Size        int64           `json:"size"`
}

type repodata struct {
	Packages map[string]condaRecord `json:"packages"`
}

// fetchPackages downloads packages, and all that they need, into a cache. It returns an index of them for each subdirectory of a channel.
func fetchPackages(tb testing.TB, cache string, names []string) map[string]repodata {
	args := []string{"create", "--yes", "--quiet", "--json", "--download-only", "--channel", "conda-forge", "--prefix", filepath.Join(tb.TempDir(), "unused")}
	fetch := exec.CommandContext(tb.Context(), "micromamba", append(args, names...)...)
	fetch.Env, fetch.Stderr = append(os.Environ(), "CONDA_PKGS_DIRS="+cache), os.Stderr
	out, err := fetch.Output()
	var plan struct{ Actions struct{ Link []condaRecord } }
	if err != nil || json.Unmarshal(out, &plan) != nil {
		tb.Fatalf("%s: %v\n%s", fetch, err, out)
	}
	indexes := map[string]repodata{"linux-64": {map[string]condaRecord{}}, "noarch": {map[string]condaRecord{}}}
	for _, r := range plan.Actions.Link {
		indexes[r.Subdir].Packages[r.File] = r
	}
	return indexes
}

// filesByName finds the packages in micromamba's cache, whose layout differs between versions.
func filesByName(tb testing.TB, cache string) map[string]string {
	files := map[string]string{}
	err := filepath.WalkDir(cache, func(path string, _ os.DirEntry, err error) error {
		if ext := filepath.Ext(path); ext == ".conda" || ext == ".bz2" {
			files[filepath.Base(path)] = path
		}
		return err
	})
	if err != nil {
		tb.Fatal(err)
	}
	return files
}
