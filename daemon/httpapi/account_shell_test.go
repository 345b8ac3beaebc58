package httpapi_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
)

// farLab returns a cluster with the accounts alice and ben, and a client at a host that neither leads
// nor carries the frontend.
func farLab(t *testing.T) (*world, *client.Client) {
	w := newWorld(t, controltest.Options{}, 3)
	spec := controltest.Spec("lab", 1)
	spec.Users = append(spec.Users, api.User{Name: "ben", Keys: []string{controltest.Key}})
	id := w.reserve(spec).ID
	w.rig.Settle()
	if r, _ := w.rig.FSM.View().Reservation(id); r.Nodes[0].Host == controltest.HostID(2) {
		t.Fatal("the frontend is on the host that is asked: no relay is tested")
	}
	return w, newClient(t, w, w.token(api.TokenProject, "studio").Secret)
}

func openShell(t *testing.T, c *client.Client, account string) *client.Shell {
	t.Helper()
	sh := must[*client.Shell](t)(c.Shell(t.Context(), "lab", account, api.WindowSize{Columns: 100, Rows: 30}))
	t.Cleanup(sh.Close)
	return sh
}

// answers types a line, and reads until the shell has written want. It returns the error that comes first.
func answers(t *testing.T, sh *client.Shell, line, want string) error {
	ctx, cancel := context.WithTimeout(t.Context(), terminalPatience)
	defer cancel()
	_ = sh.Type(ctx, []byte(line+"\r")) // Next tells why
	for got := ""; !strings.Contains(got, want); {
		b, err := sh.Next(ctx)
		if got += string(b); err != nil {
			return errors.Join(err, errors.New("after "+got))
		}
	}
	return nil
}

func TestShellIsTheAccountsOwnAndFollowsTheWindow(t *testing.T) {
	w, c := farLab(t)
	w.keepTrail()
	sh := openShell(t, c, "ben")
	if err := answers(t, sh, `echo $USER $TERM $(stty size)`, "ben xterm-256color 30 100"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(sh.Resize(t.Context(), api.WindowSize{Columns: 41, Rows: 17}),
		answers(t, sh, `until [ "$(stty size)" != "30 100" ]; do :; done; stty size`, "17 41")); err != nil {
		t.Fatal(err)
	}
	if got := w.audit(w.rig.Operator, ""); len(got) != 1 || got[0].What != "open shell" || got[0].Project != "studio" || !strings.HasSuffix(got[0].Request, "/lab/accounts/ben/shell") {
		t.Errorf("the trail has %+v, want one opening", got)
	}
}

func TestShellOutlastsAChangeOfLeader(t *testing.T) {
	w, c := farLab(t)
	sh := openShell(t, c, "ben")
	w.setLeader("")
	if err := answers(t, sh, `echo $((6*7))`, "42"); err != nil {
		t.Fatal(err)
	}
	// Only the new leader can tell this reason.
	w.setLeader(controltest.HostID(1))
	w.ask(controltest.HostID(1), w.rig.Operator, "DELETE", api.PathReservations+"/lab", nil)
	if err := answers(t, sh, "", "never"); !strings.Contains(err.Error(), "the time of lab is over") {
		t.Errorf("it ends with %v", err)
	}
}

func TestShellEndsWithAReason(t *testing.T) {
	w, c := farLab(t)
	for _, tc := range []struct {
		account, line string
		end           func(*client.Shell)
		why           string
		again         bool
	}{
		{"ben", "exit 3", func(*client.Shell) {}, "exited with status 3", false},
		{"ben", "", func(sh *client.Shell) { _ = sh.Resize(t.Context(), api.WindowSize{Columns: 5000, Rows: 1}) }, "no WindowSize", false},
		{"ben", "", func(*client.Shell) { w.frontends.Restart() }, "connection to the frontend was lost", true},
		{"ben", "yes", func(*client.Shell) {
			decode[api.Reservation](t, w.op("PATCH", api.PathReservations+"/lab", `{"removeUsers":["ben"]}`), 200)
		}, "has no account ben", false},
		{"alice", "", func(*client.Shell) { w.hosts[controltest.HostID(2)].server.Stop() }, "", true},
	} {
		sh := openShell(t, c, tc.account)
		err := sh.Type(t.Context(), []byte(tc.line+"\r"))
		for tc.end(sh); err == nil; {
			_, err = sh.Next(t.Context())
		}
		if end := (*client.TerminalEnd)(nil); !errors.As(err, &end) || !strings.Contains(end.Why, tc.why) || end.Again != tc.again {
			t.Errorf("it ends with %v, want %q", err, tc.why)
		}
	}
}

func TestShellIsRefusedClearly(t *testing.T) {
	w, _ := farLab(t)
	const path = api.PathReservations + "/lab/accounts/"
	other := w.reserve(controltest.Spec("other", 1))
	w.rig.Settle()
	check := func(path string, status int, says string, header ...string) {
		t.Helper()
		if a := w.ask(controltest.HostID(2), w.rig.Operator, "GET", path, nil, header...); a.problem(t).Status != status || !strings.Contains(string(a.body), says) {
			t.Errorf("%s: %s, want %d with %q", path, a.body, status, says)
		}
	}
	check(path+"root/shell", 404, "no account root")
	check(path+"ben/shell?rows=1001", 422, "rows")
	check(path+"ben/shell", 403, "another site", append(upgrade, "Origin", "https://app.example.com")...)
	check(path+"ben/shell", 426, "websocket")
	for _, h := range w.hosts {
		h.frontend = func(string) (net.Conn, error) { return w.frontends.Dial(t.Context(), other.ID) }
	}
	check(path+"alice/shell", 409, "another ssh host key")
	w.op("POST", api.PathReservations+"/lab/power", `{"action":"stop","nodes":["frontend"]}`)
	check(path+"ben/shell", 409, "is stopped")
	w.op("POST", api.PathReservations+"/lab/park", `{}`)
	check(path+"ben/shell", 409, "is parked")
}
