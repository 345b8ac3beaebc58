package sshpool

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"
)

func TestOneStalledChannelTooManyEndsItsConnectionAlone(t *testing.T) {
	f, logins := course(t, stalledMax/accountChannelsMax+1)
	f.Tunnel = func(_, _, _ string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() { _, _ = io.Copy(far, io.MultiReader(strings.NewReader("x"), far)) }()
		return near, nil
	}
	p := poolOf(t, f)
	unread := func(l Login) *Channel {
		ch, err := p.Tunnel(t.Context(), l, "unix", "/run/app")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { ch.Close() })
		return ch
	}
	first := unread(logins[0])
	for i := 1; i < stalledMax; i++ {
		unread(logins[i/accountChannelsMax])
	}
	p.mu.Lock()
	stalled := &p.frontends[logins[0].Reservation].stalled
	p.mu.Unlock()
	for stalled.Load() < stalledMax {
		time.Sleep(10 * time.Millisecond)
	}

	<-unread(logins[len(logins)-1]).closed
	got := make([]byte, 2)
	_, err := first.Write([]byte("y"))
	if err == nil {
		_, err = io.ReadFull(first, got)
	}
	if err != nil || string(got) != "xy" {
		t.Errorf("another account's channel gives %q, %v", got, err)
	}
}
