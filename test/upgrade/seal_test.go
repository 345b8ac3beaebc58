//go:build rooted

package upgrade

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"vcn/daemon/identity"
	"vcn/test/testbed"
)

// plainLogs names the hosts whose Raft log shows the gossip's key, which is in its first entry.
func (w *walk) plainLogs() (hosts []string) {
	w.t.Helper()
	for _, h := range w.bed.Hosts {
		data := filepath.Join(h.Dir, "data")
		id, err := identity.Load(data)
		if err != nil {
			w.t.Fatal(err)
		}
		log, err := os.ReadFile(filepath.Join(data, "raft", "raft.db"))
		if err != nil && !os.IsNotExist(err) {
			w.t.Fatal(err)
		}
		if bytes.Contains(log, base64.StdEncoding.AppendEncode(nil, id.GossipKey)) {
			hosts = append(hosts, h.Name)
		}
	}
	return hosts
}

// mustSeal waits until no log shows what the release has written.
func (w *walk) mustSeal(ctx context.Context) {
	w.t.Helper()
	if err := testbed.Wait(ctx, time.Minute, "the logs to be sealed", func() (bool, string) {
		plain := w.plainLogs()
		return plain == nil, fmt.Sprint(plain)
	}); err != nil {
		w.t.Error(err)
	}
}
