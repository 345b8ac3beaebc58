package httpapi_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/files"
)

// twoFrontends returns a world with the clusters lab and other, and alice's home in each.
func twoFrontends(t *testing.T) (w *world, inLab, inOther string) {
	w = newWorld(t, controltest.Options{}, 1)
	w.reserve(controltest.Spec("lab", 1))
	other := w.reserve(controltest.Spec("other", 1))
	w.rig.Settle()
	return w, w.frontends.Home("alice"), w.frontends.OwnDisk(other.ID) + "/home/alice"
}

func sendFile(w *world, query string) answer {
	return w.op("POST", api.AccountPath("lab", "alice")+"/files/send?"+query, nil)
}

func TestAFolderArrivesAtAnotherFrontendWithModesAndLinks(t *testing.T) {
	w, inLab, inOther := twoFrontends(t)
	t.Chdir(inLab)
	const odd = "-it's \\n\xe4\n"
	long := strings.Repeat("0123456789", 200_000)
	if err := errors.Join(os.MkdirAll(odd+"/empty", 0o700), os.WriteFile(odd+"/key", []byte(long), 0o600), os.WriteFile(odd+"/run", nil, 0o700),
		os.Link(odd+"/key", odd+"/twin"), os.Symlink("./key", odd+"/link"), os.Symlink(odd+"/key", "to"+odd)); err != nil {
		t.Fatal(err)
	}
	for from, to := range map[string]string{odd: "folder", "to" + odd: odd} {
		if a := sendFile(w, "toReservation=other&toAccount=alice&"+url.Values{"path": {from}, "to": {to}}.Encode()); a.status != 204 {
			t.Fatalf("%q: %d %s", from, a.status, a.body)
		}
	}
	t.Chdir(inOther)
	for name, want := range map[string]fs.FileMode{"folder": fs.ModeDir | 0o700, "folder/empty": fs.ModeDir | 0o700, "folder/key": 0o600, "folder/run": 0o700, odd: 0o600} {
		if info, err := os.Lstat(name); err != nil || info.Mode() != want {
			t.Errorf("%q is %v, want the mode %v: %v", name, info, want, err)
		}
	}
	for _, name := range []string{"folder/key", "folder/twin", odd} {
		if got, err := os.ReadFile(name); string(got) != long {
			t.Errorf("%q has %d other bytes: %v", name, len(got), err)
		}
	}
	if target, err := os.Readlink("folder/link"); target != "./key" {
		t.Errorf("the link leads to %q: %v", target, err)
	}
	if entries := must[[]os.DirEntry](t)(os.ReadDir(".")); len(entries) != 2 {
		t.Errorf("the home has %v", entries)
	}
}

func TestACopyToAnotherFrontendIsWholeOrLeavesNothing(t *testing.T) {
	w, inLab, inOther := twoFrontends(t)
	if err := errors.Join(os.WriteFile(inLab+"/a", []byte("new"), 0o600), os.MkdirAll(inOther, 0o700), os.WriteFile(inOther+"/taken", []byte("old"), 0o600)); err != nil {
		t.Fatal(err)
	}
	const there = "toReservation=other&toAccount=alice&"
	for query, want := range map[string]string{
		there + "path=a&to=taken":                         "409 the name taken is taken",
		there + "path=a&to=no/b":                          "409 there is no folder at no",
		there + "path=none&to=b":                          "409 the frontend of lab could not read all of none",
		there + "path=a&to=" + strings.Repeat("long", 70): "409 the frontend of other could not make the copy",
		there + "path=a":                                  "422",
		"toAccount=alice&path=a&to=b":                     "422",
		"toReservation=other&toAccount=ben&path=a&to=b":   "404 other has no account ben",
	} {
		if p := sendFile(w, query).problem(t); !strings.HasPrefix(fmt.Sprint(p.Status, " ", p.Detail), want) {
			t.Errorf("%s: %+v, want %s", query, p, want)
		}
		entries := must[[]os.DirEntry](t)(os.ReadDir(inOther))
		if old, _ := os.ReadFile(inOther + "/taken"); len(entries) != 1 || string(old) != "old" {
			t.Errorf("%s: the home has %v, and its file has %q", query, entries, old)
		}
	}
}

// tar ends its archive properly after it has left out a file that it cannot read. Only its exit status tells.
func TestACopyToAnotherFrontendIsDroppedIfItsSenderFailsAtTheEnd(t *testing.T) {
	w, inLab, inOther := twoFrontends(t)
	if err := errors.Join(os.WriteFile(inLab+"/a", []byte("new"), 0o600), os.MkdirAll(inOther, 0o700)); err != nil {
		t.Fatal(err)
	}
	w.frontends.Run = func(_, command string, stdio io.ReadWriter) int {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
		if command == files.SendCommand("a") {
			cmd.Dir, cmd.Stdout = inLab, stdio
			if err := cmd.Run(); err != nil {
				t.Error(err)
			}
			return 2
		}
		cmd.Dir, cmd.Stdin = inOther, stdio
		_ = cmd.Run() // the status says it
		return cmd.ProcessState.ExitCode()
	}
	p := sendFile(w, "toReservation=other&toAccount=alice&path=a&to=b").problem(t)
	if entries := must[[]os.DirEntry](t)(os.ReadDir(inOther)); !strings.Contains(p.Detail, "could not read all of a") || len(entries) > 0 {
		t.Errorf("the answer is %+v, and the home has %v", p, entries)
	}
}

func TestNobodySendsAFileIntoAColleaguesAccount(t *testing.T) {
	s := newOwnedSite(t)
	send := call{path: api.AccountPath("group", "ben") + "/files/send?path=a&to=b&toReservation={lab}&toAccount=alice"}
	if p := s.refused("other member", "POST", send, s.aim); p.Status != 403 {
		t.Errorf("he sends a file to her account: %+v", p)
	}
}
