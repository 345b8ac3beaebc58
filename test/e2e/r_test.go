//go:build rooted && scenarios

package e2e

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/browser"
	"vcn/test/testbed"
)

const plotInR = `library(ggplot2); ggplot(iris, aes(Sepal.Length, Petal.Length, colour = Species)) + geom_point()`

// TestBiologistPlotsInR goes from an invitation to a plot, without a terminal. Then a colleague without sudo builds
// packages for R and Python in notebooks, on the frontend and on a worker.
func TestBiologistPlotsInR(t *testing.T) {
	mirror := startHostsWithSources(t)
	ctl(t, "project", "create", "e2e")
	invitation := must[api.Invitation](t, "member", "invite", "bea", "--project", "e2e")

	b := browser.Open(t, "https://"+bed.Hosts[len(bed.Hosts)-1].API()+invitation.Path)
	b.Press("#accept")
	b.Press("#blueprint-r")
	b.Until(`document.querySelector("#answer .notice")`)
	b.JS(`document.querySelector("#f-size").value = "1/2GiB"`)
	b.Press("#book")
	b.Until(`document.querySelector("#cluster")`)
	b.Picture("r-starting")
	page := b.Text("location.pathname")
	cluster := strings.TrimPrefix(page, "/clusters/")
	awaitState(t, cluster, api.StateActive, 2*imagesMax+provisionMax)
	b.Follow("#open-jupyter")
	b.InJupyter()
	b.NewNotebookOf("R")
	said := b.RunInNotebook(plotInR)
	b.Picture("r-plot")
	b.Must(`cell.querySelector(".jp-OutputArea img")?.naturalWidth > 400`, "the cell has no plot, and says: "+said)

	_, secret := inviteMember(t, "bob")
	ctl(t, "user", "add", cluster, "--members", "bob")
	for _, node := range []string{api.FrontendName, "compute-0"} {
		t.Run(node, func(t *testing.T) {
			b := browser.Open(t, loginPage())
			logInWith(b.Tab, secret)
			b.Go(page)
			openJupyterOn(b, node)
			buildsRPackage(t, b, node)
			buildsPythonPackage(t, b, node, mirror)
		})
	}
}

// openJupyterOn leads from the page of a cluster to JupyterLab on a node.
func openJupyterOn(b *browser.Page, node string) {
	if node == api.FrontendName {
		b.Follow("#open-jupyter")
	} else {
		b.Press("#open-jupyter-job")
		b.Press("#start-app")
		b.Until(`/is (starting|ready) on/.test(document.querySelector("#job-state").textContent)`)
		b.Follow("#open-app")
	}
	b.InJupyter()
}

// buildsRPackage removes the package again, because all nodes have the same home.
func buildsRPackage(t *testing.T, b *browser.Page, node string) {
	b.NewNotebookOf("R")
	got := b.RunInNotebook(`install.packages("solver", keep_outputs = TRUE); writeLines(readLines("solver.out"))`)
	if !strings.Contains(got, "-llapack") {
		t.Errorf("the installation says:\n%s", got)
	}
	got = b.RunInNotebook(`cat(Sys.info()[c("user", "nodename")], "sudo:", system("sudo -n true") == 0, solver::solution(diag(c(2, 4)), c(12, 28)), find.package("solver"))`)
	if want := "bob " + node + " sudo: FALSE 6 7 /home/bob/R/"; !strings.Contains(got, want) {
		t.Errorf("the cell prints %q, want %q", got, want)
	}
	b.RunInNotebook(`remove.packages("solver")`)
}

// buildsPythonPackage gives pip the node's own wheel of setuptools, which it would otherwise fetch from PyPI.
func buildsPythonPackage(t *testing.T, b *browser.Page, node, mirror string) {
	b.NewNotebookOf("Python")
	got := b.RunInNotebook("%pip install --no-cache-dir --no-index --find-links /usr/share/python-wheels " + mirror + "/answer-1.0.tar.gz")
	if !strings.Contains(got, "Successfully built answer") {
		t.Errorf("pip says:\n%s", got)
	}
	got = b.RunInNotebook(`import answer, shutil, socket; print(socket.gethostname(), answer.get(), shutil.which("git"), answer.__file__)`)
	if want := node + " 42 /usr/bin/git /home/bob/.local/"; !strings.Contains(got, want) {
		t.Errorf("the cell prints %q, want %q", got, want)
	}
	b.RunInNotebook("%pip uninstall --yes answer")
}

// startHostsWithSources starts hosts whose site has a mirror of CRAN with the packages of test/testdata/sources, and
// returns its URL.
func startHostsWithSources(t *testing.T) string {
	dir := t.TempDir()
	contrib := filepath.Join(dir, "src", "contrib")
	if err := os.MkdirAll(contrib, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(contrib, "PACKAGES"), []byte("Package: solver\nVersion: 1.0\nNeedsCompilation: yes\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, archive := range map[string]string{"solver": filepath.Join(contrib, "solver_1.0.tar.gz"), "answer": filepath.Join(dir, "answer-1.0.tar.gz")} {
		if out, err := exec.CommandContext(t.Context(), "tar", "-C", "../testdata/sources", "-czf", archive, name).CombinedOutput(); err != nil {
			t.Fatalf("pack %s: %v: %s", name, err, out)
		}
	}
	address := onPublic(152, 8080)
	url := "http://" + address
	startBareHosts(t, func(c *testbed.Config) {
		c.Nodes = func(public string) config.Nodes {
			n := nodesConfig(public)
			n.CRAN = url
			return n
		}
	})
	server := &http.Server{Handler: http.FileServer(http.Dir(dir)), ReadHeaderTimeout: askMax}
	go server.Serve(listenOutside(t, address)[0])
	t.Cleanup(func() { server.Close() })
	return url
}
