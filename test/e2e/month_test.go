//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/browser"
)

// colleague is a member of the project e2e, with a command and a browser.
type colleague struct {
	login
	name, secret string
}

func newColleague(t *testing.T, name string) *colleague {
	c := &colleague{name: name}
	c.login, c.secret = inviteMember(t, name)
	return c
}

func (c *colleague) openBrowser(t *testing.T) *browser.Page {
	b := browser.Open(t, loginPage())
	logInWith(b.Tab, c.secret)
	return b
}

// typeIn runs commands as the colleague. In them, "on CLUSTER COMMAND" runs one on a frontend, and "refused TEXT
// COMMAND…" demands that one fails with a text.
func (c *colleague) typeIn(t *testing.T, commands string) string {
	t.Helper()
	const functions = `on() { vcnctl ssh "$1" -i "$KEY" -- "$2"; }
refused() { want=$1; shift; if said=$("$@" 2>&1) || [[ $said != *"$want"* ]]; then echo "want a refusal with $want: $*: $said" >&2; exit 1; fi; }
`
	return typeIn(t, imagesMax+provisionMax, t.TempDir(), fmt.Sprintf("export VCN_TOKEN=%s KEY=%s\n%s%s", c.secret, c.key, functions, commands))
}

// findsOnlyOwnFiles looks at the three homes of a cluster.
func (c *colleague) findsOnlyOwnFiles(t *testing.T, cluster string) {
	t.Helper()
	if got := c.typeIn(t, "on "+cluster+" '"+readableNotes+"'"); got != c.name+"\n" {
		t.Errorf("in %s, %s reads the notes of %q", cluster, c.name, got)
	}
}

// opensMyFiles goes from the overview to Files, and downloads the colleague's notes.
func (c *colleague) opensMyFiles(t *testing.T) {
	t.Helper()
	b, began := c.openBrowser(t), time.Now()
	b.Go("/overview")
	b.Press("#open-home-ana-e2e")
	b.Until(`document.querySelector("#waiting")`)
	awaitState(t, filesOfAna, api.StateActive, imagesMax+provisionMax)
	b.Until(`document.querySelector("#listing a.entry")`)
	t.Logf("%s has the files after %v", c.name, time.Since(began).Round(time.Second))
	if got := b.Download(`#listing a.entry[href*="notes.txt"]`, "notes.txt"); got != c.name+"\n" {
		t.Errorf("%s downloads %q", c.name, got)
	}
	if r := must[api.Reservation](t, "show", filesOfAna); len(r.Nodes) != 1 || len(r.Spec.Users) != 1 {
		t.Errorf("%s has the nodes %s, and the accounts %v", r.Name, nodeStates(r), r.Spec.Users)
	}
}

const (
	notebookOfAna, filesOfAna = "notebook-ana", "home-ana-files"

	writeNotes    = "id -un >notes.txt"
	readableNotes = "cat /home/*/notes.txt"
	// notesStatus changes if anything gives a file another owner, also for a moment.
	notesStatus = "sudo sh -c \"stat -c %n:%u:%z /home/*/notes.txt\""
)

// month is the state of TestAMonthWithHomes.
type month struct {
	ana, ben *colleague
	guest    login
	status   string // notesStatus in the first cluster
}

// TestAMonthWithHomes has two members and a guest work on one personal home.
func TestAMonthWithHomes(t *testing.T) {
	startHosts(t)
	ctl(t, "project", "create", "e2e")
	m := &month{ana: newColleague(t, "ana"), ben: newColleague(t, "ben"), guest: newLogin(t)}
	need(t, "shared", m.shareACluster)
	step(t, "private", m.benCannotTakeTheHome)
	need(t, "full", m.fillTheHome)
	need(t, "my files", m.renameAndSpendTheBudget)
	need(t, "uids", m.bookWithOtherAccounts)
	need(t, "leaving", m.anaLeaves)
}

func endCluster(t *testing.T, name string) {
	ctl(t, "release", name, "--yes")
	awaitState(t, name, api.StateEnded, provisionMax)
}

func (m *month) shareACluster(t *testing.T) {
	b := m.ana.openBrowser(t)
	b.Press("#blueprint-notebook")
	b.Until(`document.querySelector("#answer .notice")`)
	b.JS(`document.querySelector("#f-size").value = "1/1GiB"`)
	b.Press("#book")
	b.Until(`document.querySelector("#cluster")`)
	r := awaitState(t, notebookOfAna, api.StateActive, imagesMax+provisionMax)

	m.ben.typeIn(t, `refused "belongs to ana" vcnctl user add notebook-ana --members ben
refused "no account of yours" on notebook-ana true`)
	m.ana.typeIn(t, "vcnctl user add "+notebookOfAna+" --members ben")
	b = m.ben.openBrowser(t)
	b.Go("/clusters/" + r.ID)
	b.Until(`document.querySelector("#terminal-tile")`)
	m.ana.typeIn(t, "vcnctl user add "+notebookOfAna+" gus --key "+m.guest.key+".pub")
	for _, c := range []*colleague{m.ana, m.ben} {
		c.typeIn(t, "on "+notebookOfAna+" '"+writeNotes+"'")
	}
	got := ctl(t, "ssh", notebookOfAna, "--user", "gus", "-i", m.guest.key, "--", writeNotes+" && "+readableNotes)
	if got != "gus\n" {
		t.Errorf("the guest reads the notes of %q", got)
	}
	m.ana.findsOnlyOwnFiles(t, notebookOfAna)
	m.ben.findsOnlyOwnFiles(t, notebookOfAna)
	m.status = m.ana.typeIn(t, "on "+notebookOfAna+" '"+notesStatus+"'")
}

func (m *month) benCannotTakeTheHome(t *testing.T) {
	m.ben.typeIn(t, `refused "belongs to ana" vcnctl volume delete home-ana --purge --yes
refused "private to ana" vcnctl volume clone home-ana mine
refused "belongs to ana" vcnctl user add notebook-ana boss --admin --key $KEY.pub
refused "belongs to ana" vcnctl node console notebook-ana frontend
refused "belongs to ana" vcnctl release notebook-ana --yes
refused "Permission denied" vcnctl ssh notebook-ana --user ana -i $KEY -- true
refused sudo on notebook-ana "sudo -n true"`)
}

func (m *month) fillTheHome(t *testing.T) {
	m.ana.typeIn(t, `on notebook-ana 'fallocate -l $(($(df -B1 --output=avail . | tail -1) - 9000000)) large && ! cat /dev/zero >rest && sync && ! mkdir -p $(seq 2000)'`)
	b, began := m.ana.openBrowser(t), time.Now()
	b.Go("/clusters/" + notebookOfAna)
	b.Follow("#open-jupyter")
	b.InJupyter("notes.txt")
	t.Logf("with a full home, JupyterLab is there after %v", time.Since(began).Round(time.Second))
	b.Until(`document.querySelector("#vcn-notices").textContent.includes("the disk at /home is full")`)
	b.Press(`.jp-LauncherCard[data-category="Console"]`)
	b.Until(`document.querySelector(".jp-CodeConsole-banner").textContent.includes("IPython")`) // the kernel has answered
	b.Picture("month-full-home")

	b.Go("/clusters/" + notebookOfAna)
	b.Press("#files-tile")
	b.Until(`document.querySelector("#room progress.tight") && document.querySelector("#larger")`)
	m.ana.typeIn(t, `vcnctl volume resize home-ana --size 11GiB
on notebook-ana 'timeout 120 sh -c "until fallocate -l 500M more; do sleep 1; done" && rm -rf large rest more [0-9]*'`)
	endCluster(t, notebookOfAna)
}

func (m *month) renameAndSpendTheBudget(t *testing.T) {
	ctl(t, "project", "change", "e2e", "--budget", "0h/month")
	m.ana.typeIn(t, `vcnctl profile set --account anna
refused budget vcnctl reserve more --for 1h --volume home-ana:/home`)
	m.ana.opensMyFiles(t)
	m.ana.findsOnlyOwnFiles(t, filesOfAna)
	m.ana.typeIn(t, `head -c 100M /dev/urandom >data
vcnctl cp -i $KEY data home-ana-files:
vcnctl cp -i $KEY home-ana-files:data back
cmp data back`)
	if _, err := bed.Vcnctl(bounded(t, askMax), "ssh", filesOfAna, "--user", "gus", "-i", m.guest.key, "--", "true"); err == nil {
		t.Error("the guest is back")
	}
	endCluster(t, filesOfAna)

	m.ben.opensMyFiles(t)
	m.ben.findsOnlyOwnFiles(t, filesOfAna)
	m.ben.typeIn(t, `refused sudo on home-ana-files "sudo -n true"
refused "has no sudo" script -qec "vcnctl node console home-ana-files frontend --interactive" /dev/null`)
	endCluster(t, filesOfAna)
	ctl(t, "project", "change", "e2e", "--budget", "1000h/month")
}

func (m *month) bookWithOtherAccounts(t *testing.T) {
	m.ana.typeIn(t, "vcnctl reserve second --for 1h --workers 1 --rolls slurm --volume home-ana:/home --wait "+strings.Join(emulated, " ")+`
vcnctl user add second newcomer --key $KEY.pub`)
	m.ana.findsOnlyOwnFiles(t, "second")
	if got := m.ana.typeIn(t, "on second 'srun cat notes.txt'"); got != "ana\n" {
		t.Errorf("ana's job reads %q", got)
	}
	if got := m.ana.typeIn(t, "on second '"+notesStatus+"'"); got != m.status {
		t.Errorf("four boots with other accounts have changed the files from\n%sto\n%s", m.status, got)
	}
}

func (m *month) anaLeaves(t *testing.T) {
	if said := ctl(t, "person", "remove", "anna", "--yes"); !strings.Contains(said, "volume hand-over home-ana") || !strings.Contains(said, "second") {
		t.Errorf("the operator is not told of her home and her cluster:\n%s", said)
	}
	m.ana.typeIn(t, `refused "" vcnctl volume open home-ana`)
	endCluster(t, "second")
	m.ben.opensMyFiles(t)
	m.ben.findsOnlyOwnFiles(t, filesOfAna)
	endCluster(t, filesOfAna)

	ctl(t, "volume", "hand-over", "home-ana", "--project", "e2e", "--to", "ben")
	if got := m.ben.typeIn(t, "vcnctl volume open home-ana >&2\non home-ana-files 'sudo cat /home/ana/notes.txt'"); got != "ana\n" {
		t.Errorf("after the hand-over ben reads %q", got)
	}
}
