package httpapi_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
)

// echoingLab is farLab with a frontend that sends back what it gets.
func echoingLab(t *testing.T) (*world, *client.Client) {
	w, c := farLab(t)
	for _, h := range w.hosts {
		h.frontend = func(string) (net.Conn, error) {
			here, there := net.Pipe()
			go func() { _, _ = io.Copy(there, there) }()
			return here, nil
		}
	}
	return w, c
}

func dialSSH(t *testing.T, c *client.Client) net.Conn {
	t.Helper()
	conn := must[net.Conn](t)(c.DialSSH(t.Context(), "lab"))
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(terminalPatience))
	return conn
}

func TestRelayedSSHHasOneAuditEntryAndNeedsNoLeaderOnceOpen(t *testing.T) {
	w, c := echoingLab(t)
	w.keepTrail()
	conn := dialSSH(t, c)
	if got := w.audit(w.rig.Operator, ""); len(got) != 1 || got[0].What != "relay ssh" || got[0].Project != "studio" || got[0].Object != "lab" {
		t.Errorf("the trail has %+v, want one opening", got)
	}
	w.setLeader("")
	sent, got := make([]byte, 2<<20), make([]byte, 2<<20)
	rand.Read(sent)
	go func() { _, _ = conn.Write(sent) }()
	if _, err := io.ReadFull(conn, got); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("other bytes came back: %v", err)
	}
}

func TestRelayedSSHEndsWithAReason(t *testing.T) {
	for why, end := range map[string]func(*world, api.Token){
		"it may have been revoked": func(w *world, k api.Token) { w.op("DELETE", api.PathTokens+"/"+k.ID, nil) },
		"the time of lab is over":  func(w *world, _ api.Token) { w.op("DELETE", api.PathReservations+"/lab", nil) },
		"vcnd stops":               func(w *world, _ api.Token) { w.hosts[controltest.HostID(2)].server.Stop() },
	} {
		w, _ := echoingLab(t)
		token := w.token(api.TokenProject, "studio")
		conn := dialSSH(t, newClient(t, w, token.Secret))
		end(w, token)
		_, err := io.ReadAll(conn)
		if got := (*client.TerminalEnd)(nil); !errors.As(err, &got) || !strings.Contains(got.Why, why) {
			t.Errorf("it ends with %v, want %q", err, why)
		}
	}
}

func TestRelayedSSHSaysWhyTheGatewayFails(t *testing.T) {
	w, c := farLab(t)
	for _, h := range w.hosts {
		h.frontend = func(string) (net.Conn, error) {
			return nil, &api.Problem{Status: 409, Code: api.CodeConflict, Detail: "h0 has no route"}
		}
	}
	if _, err := c.DialSSH(t.Context(), "lab"); err == nil || !strings.Contains(err.Error(), "h0 has no route") {
		t.Errorf("it says %v", err)
	}
}
