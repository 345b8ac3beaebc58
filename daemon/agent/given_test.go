package agent

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// keysRoll has a live file for each account, and one that lists them.
var keysRoll = fstest.MapFS{
	"base/roll.yaml": {Data: []byte(`{name: base, version: "1", description: for tests, apply: {"*": {reload: ["true"], seed: [
  {path: /users, source: users, live: true}, {path: "/keys/{{.User.Name}}", source: key, forEach: user, live: true}]}}}`)},
	"base/users": {Data: []byte("{{range .Users}}{{.Name}} {{end}}\n")},
	"base/key":   {Data: []byte("{{.User.Name}}\n")},
}

func TestNodeWithManyAccountsGetsOnlyTheFilesThatItMayLack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRigOf(t, fake.Config{}, catalogOf(t, keysRoll))
		var mu sync.Mutex
		var sent []string
		exit := 0
		r.host.Handle(liveProgram, func(_ context.Context, _, _ string, c hostops.GuestCommand) hostops.GuestResult {
			mu.Lock()
			defer mu.Unlock()
			if sent = nil; c.Args[1] != tarDigest(c.Stdin) {
				t.Error("the digest is not that of what is sent")
			}
			files := tar.NewReader(bytes.NewReader(c.Stdin))
			for h, err := files.Next(); err == nil; h, err = files.Next() {
				sent = append(sent, h.Name)
			}
			return hostops.GuestResult{Exit: exit}
		})
		index := uint64(0)
		accounts := func(from, until, code int) string {
			mu.Lock()
			exit = code
			mu.Unlock()
			index++
			as := r.cluster(index, 1)
			c := as.Clusters[res]
			for i := from; i < until; i++ {
				c.Users = append(c.Users, model.User{Name: fmt.Sprint("u", i), UID: 2001 + i})
			}
			as.Clusters[res] = c
			r.peer.set(as)
			pass(time.Minute)
			mu.Lock()
			defer mu.Unlock()
			return strings.TrimPrefix(strings.Join(sent, " "), "etc/vcn/reload.d/00-base ")
		}
		want := func(what, got, want string) {
			t.Helper()
			if got != want {
				t.Errorf("%s: sent are %q, want %q", what, got, want)
			}
		}
		r.start()
		want("the first boot", accounts(0, 50, 0), "")
		want("one comes", accounts(0, 51, 0), "keys/u50 users")
		r.end()
		r.start()
		defer r.end()
		want("one goes, and that fails half way", accounts(1, 51, 1), "users")
		want("it comes back", accounts(0, 51, 0), "keys/u0 users")
		dir, _ := r.agent.nodeFiles(res, "frontend")
		if err := writeLive(hostFiles{}, dir, liveState{}); err != nil { // as after a migration
			t.Fatal(err)
		}
		if all := strings.Fields(accounts(0, 52, 0)); len(all) != 53 {
			t.Errorf("a node of which nothing is known gets %d files, want 53", len(all))
		}
	})
}
