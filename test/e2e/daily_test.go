//go:build rooted && scenarios

package e2e

import (
	"archive/zip"
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/browser"
	"vcn/test/tutorial"
)

const emptyNotebook = `{"nbformat": 4, "nbformat_minor": 4, "metadata": {"kernelspec": {"name": "python3", "display_name": "Python 3"}},
"cells": [{"cell_type": "code", "source": "", "metadata": {}, "outputs": [], "execution_count": null}]}`

// TestDailyWorkInABrowser has a student work in a notebook on a worker, which starts and ends for it.
func TestDailyWorkInABrowser(t *testing.T) {
	startHostsWithChannel(t, kernelPackages...)
	alice, here := newLogin(t), t.TempDir()
	reserveBlueprint(t, alice, "lab", "notebook", "--memory", "1536MiB", "--frontend-memory", "2GiB", "--rolls", "slurm,accounting,python,devel,jupyter,conda")
	ctl(t, "user", "add", "lab", "bob", "--key", newLogin(t).key+".pub")
	awaitState(t, "lab", api.StateActive, imagesMax+provisionMax)
	awaitNoWorker(t, askMax)
	typeIn(t, 2*askMax, here, "echo '"+emptyNotebook+"' >sheet.ipynb\nvcnctl files hand-out lab sheet.ipynb")

	b := browser.Open(t, loginPage())
	logIn(t, b.Tab)
	workspace := "/w/" + api.WorkspaceID(must[api.Reservation](t, "show", "lab").ID, "bob")
	b.Go(workspace)
	b.Press("#open-jupyter-job")
	b.Press("#start-app")
	b.Until(`document.querySelector("#job-state").textContent.includes("is starting")`)
	t.Log(ctl(t, "job", "list", "lab"))
	typeIn(t, provisionMax, here, "vcnctl job start lab jupyter-job -l bob || { vcnctl ssh lab -i "+alice.key+" -- \"sudo sh -c 'cat ~bob/.vcn-apps/*.log'\"; false; }")
	b.Follow("#open-app")
	b.InJupyter("Material")
	b.OpenNotebook("Material", "sheet.ipynb")
	if got := b.RunInNotebook("import socket; print('on', socket.gethostname())"); !strings.Contains(got, "on compute-0") {
		t.Errorf("the cell prints %q", got)
	}
	step(t, "collected", func(t *testing.T) { collectsSheet(t, here, "on compute-0") })
	if got := b.CrashInNotebook("held = [b'x' * 2**28 for _ in range(16)]"); !strings.Contains(got, "Memory ran out: all kernels and terminals of this job may use") {
		t.Errorf("the cell that takes 4 GiB prints %q", got)
	}
	step(t, "stranger", func(t *testing.T) { othersCannotReachTheNotebook(t, alice) })
	step(t, "kernels", func(t *testing.T) {
		alice.run(t, researchMax, "lab", api.FrontendName, installKernels)
		kernelsArePrivate(t, alice, "lab")
	})
	step(t, "sockets", func(t *testing.T) { socketsAreGuarded(t, alice, "lab") })
	step(t, "jobs", func(t *testing.T) { jobsAreListedAndCancelled(t, alice) })

	ctl(t, "change", "lab", "--end", time.Now().Add(59*time.Minute).UTC().Format(time.RFC3339))
	b.Until(`document.querySelector("#vcn-notices").textContent.includes("Save your work")`)
	b.Picture("jupyter-notice")
	b.Follow("#vcn-notices a")
	b.Until(`document.querySelector("#time") && document.querySelector("#job-list table")`)
	b.Picture("cluster-with-jobs")
	b.Go(workspace + "/apps/jupyter-job/job")
	b.Press("#stop-app")
	b.Until(`document.querySelector("#start-app")`)
	step(t, "idle", func(t *testing.T) { idleNotebookEnds(t, alice) })
	awaitNoWorker(t, 15*time.Minute)
	if out := ctl(t, "job", "output", "lab", must[api.JobList](t, "job", "list", "lab", "-l", "bob").Items[0].ID, "-l", "bob"); !strings.Contains(out, "ServerApp") {
		t.Errorf("the job's output is:\n%s", out)
	}
}

func loginPage() string { return "https://" + bed.Hosts[len(bed.Hosts)-1].API() + "/login" }

func logIn(t *testing.T, b browser.Tab) {
	logInWith(b, must[api.Token](t, "token", "create", "--kind", "project", "--project", "e2e").Secret)
}

func logInWith(b browser.Tab, secret string) {
	b.Until(`document.readyState === "complete" && document.querySelector("#token")`)
	b.Click("#token")
	b.Type(secret + "\r")
	b.Until(`document.readyState === "complete" && document.querySelector("nav")`)
}

func awaitNoWorker(t *testing.T, timeout time.Duration) {
	until(t, timeout, "the cluster to be without workers", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		return err == nil && len(r.Nodes) == 1, fmt.Sprint(err, nodeStates(r))
	})
}

func collectsSheet(t *testing.T, dir, want string) {
	typeIn(t, 2*askMax, dir, "vcnctl files collect lab sheet.ipynb")
	z, err := zip.OpenReader(filepath.Join(dir, "sheet.ipynb.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	if got, err := fs.ReadFile(z, "bob/sheet.ipynb"); !strings.Contains(string(got), want) {
		t.Errorf("the collected sheet is %q, %v", got, err)
	}
}

// othersCannotReachTheNotebook tries the socket on both nodes, also after bob has opened his home.
func othersCannotReachTheNotebook(t *testing.T, alice login) {
	alice.run(t, 2*askMax, "lab", api.FrontendName, `set -eux
ask='curl --silent --fail http://localhost/api --unix-socket'
sudo chmod 755 ~bob
sudo -u bob $ask ~bob/.vcn-apps/jupyter-job.sock
if $ask ~bob/.vcn-apps/jupyter-job.sock; then exit 1; fi
ssh -n compute-0 "socket=\$(sudo find /var/spool/slurm-tmp -type s -name socket | head -1) && sudo $ask \$socket && ! $ask \$socket"
`)
	b := browser.Open(t, loginPage())
	b.JS(fmt.Sprintf("location = %q", strings.TrimSpace(ctl(t, "open", "lab", "jupyter-job", "-l", "alice"))))
	b.Until(`document.title === "Your job does not run"`)
}

func jobsAreListedAndCancelled(t *testing.T, alice login) {
	alice.run(t, askMax, "lab", api.FrontendName, "sbatch --array 1-9%2 --hold --wrap true")
	jobs := must[api.JobList](t, "job", "list", "lab").Items
	if len(jobs) != 2 || jobs[0].Account != "bob" || !strings.Contains(jobs[1].Reason, "held") {
		t.Fatalf("the admin sees %+v", jobs)
	}
	typeIn(t, 2*askMax, t.TempDir(), "job='"+jobs[1].ID+`'
if vcnctl job cancel lab "$job" -l bob; then exit 1; fi
vcnctl job cancel lab "$job"
vcnctl job list lab | grep cancelled`)
}

// prepareIdleNotebook breaks a package of Jupyter's for the account. Its next notebook job computes in silence for
// longer than an idle server lasts.
const prepareIdleNotebook = `site=$(python3 -m site --user-site)
mkdir -p "$site"
echo 'raise ImportError' >"$site/tornado.py"
cat >>.profile <<'END'
export VCN_IDLE_SECONDS=60
[ -z "${VCN_SOCKET-}" ] || {
	until [ -S "$VCN_SOCKET" ]; do sleep 1; done
	timeout 150 nice sha256sum /dev/zero
	touch ~/worked
} &
END
`

func idleNotebookEnds(t *testing.T, alice login) {
	alice.run(t, askMax, "lab", api.FrontendName, prepareIdleNotebook)
	typeIn(t, provisionMax, t.TempDir(), "vcnctl job start lab jupyter-job -l alice")
	until(t, provisionMax, "the notebook to end by itself", func(ctx context.Context) (bool, string) {
		jobs, err := query[api.JobList](ctx, "job", "list", "lab")
		ended := slices.ContainsFunc(jobs.Items, func(j api.Job) bool { return j.Account == "alice" && j.State == api.JobSucceeded })
		return ended, fmt.Sprint(jobs, err)
	})
	alice.run(t, askMax, "lab", api.FrontendName, "ls . worked")
}

// TestFirstVisitInFirefox books the catalogue's notebook, and uses its terminal and JupyterLab.
func TestFirstVisitInFirefox(t *testing.T) {
	startHosts(t)
	b := browser.OpenFirefox(t, loginPage())
	logIn(t, b)
	b.Press("#blueprint-notebook")
	b.Until(`document.querySelector("#answer .notice")`)
	b.JS(`document.querySelector("#f-size").value = "1/1GiB"`)
	b.Press("#book")
	b.Until(`document.querySelector("#cluster")`)
	awaitState(t, "notebook", api.StateActive, imagesMax+provisionMax)
	page := b.Text("location.href")
	b.Press("#terminal-tile")
	b.Until(terminalScreen + `.includes("@frontend")`)
	b.Type("expr 6000 + 42 | tee answer\r")
	b.Until(terminalScreen + `.includes("6042")`)
	b.JS(fmt.Sprintf("location = %q", page))
	b.Follow("#open-jupyter")
	b.InJupyter("answer")
	b.NewNotebook()
	if got := b.RunInNotebook("print(open('answer').read())"); !strings.Contains(got, "6042") {
		t.Errorf("the cell prints %q", got)
	}
	tutorialPage := tutorial.Read(t, "notebook.md")
	if got := b.RunInNotebook(tutorialPage.Block(t, "Draw a plot", 0)); !strings.Contains(got, strings.TrimSpace(tutorialPage.Block(t, "Draw a plot", 1))) {
		t.Errorf("the tutorial's cell prints %q", got)
	}
	ctl(t, "change", "notebook", "--end", time.Now().Add(59*time.Minute).UTC().Format(time.RFC3339))
	b.Until(`document.querySelector("#vcn-notices a")`)
}

// TestVSCodeRunsAsAJob adds the example of a roll whose application comes from a conda environment.
func TestVSCodeRunsAsAJob(t *testing.T) {
	startHostsWithChannel(t, "code-server")
	ctl(t, "roll", "add", "../../docs/examples/vscode")
	alice := newLogin(t)
	reserveBlueprint(t, alice, "lab", "autoscaling", "--up-to", "1", "--memory", "1536MiB", "--rolls", "vscode")
	awaitState(t, "lab", api.StateActive, imagesMax+provisionMax)
	alice.run(t, researchMax, "lab", api.FrontendName, "touch thesis.tex && vcn-env add vscode /usr/local/share/vscode.yml </dev/null")
	// code-server gives its second process ten seconds to start, which an emulated CPU cannot do.
	alice.run(t, researchMax, "lab", api.FrontendName, `file=$(find /apps/envs/vscode-1/ -path '*/out/node/wrapper.js') &&
sudo sed -i 's/= 10000;/= 600000;/' $file && grep -q 600000 $file`)
	typeIn(t, 2*provisionMax, t.TempDir(), "vcnctl job start lab vscode || { vcnctl ssh lab -i "+alice.key+" -- 'cat .vcn-apps/*.log'; false; }")
	b := browser.Open(t, loginPage())
	b.JS(fmt.Sprintf("location = %q", strings.TrimSpace(ctl(t, "open", "lab", "vscode"))))
	b.Until(`document.querySelector(".explorer-folders-view").textContent.includes("thesis.tex")`)
	b.Picture("vscode")
}
