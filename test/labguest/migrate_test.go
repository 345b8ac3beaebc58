//go:build labguest

package labguest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// migrate makes a gateway of the first host, and drains the second. The lab's nodes run under KVM, so the
// frontend's memory is copied while it runs.
func (b *bed) migrate(t *testing.T, l *login, sum string) {
	t.Helper()
	b.sh(t, b.a, `sed -i 's/^classes: \[/&gateway, /; s/^network: {/&publicBridge: br-pub, /' /etc/vcn/vcnd.yaml && systemctl restart vcnd`)
	b.await(t, askMax, "the frontend to be able to migrate", func(ctx context.Context) (bool, string) {
		d, err := query[api.Drain](ctx, b, "host", "drain", "host-b", "--dry-run")
		return err == nil && len(d.Nodes) == 1 && d.Nodes[0].Live, fmt.Sprintf("%v %+v", err, d)
	})
	boot := b.run(t, l, shellMax, api.FrontendName, "cat /proc/sys/kernel/random/boot_id\n")
	began := time.Now()
	b.ctl(t, "host", "drain", "host-b", "--reason", "a fan is loud", "--wait")
	b.say("the frontend has left host-b after %.0f s", time.Since(began).Seconds())
	if events := b.ctl(t, "events", cluster); strings.Contains(events, "node.migration.aborted") {
		t.Fatal(events)
	}
	got := b.run(t, l, shellMax, api.FrontendName, "cat /proc/sys/kernel/random/boot_id\ndd if="+file+" iflag=direct bs=1M status=none | sha256sum\n")
	if want := boot + "\n" + sum; got != want {
		t.Errorf("the frontend's boot and its file are %q, and were %q", got, want)
	}
	b.run(t, l, shellMax, api.FrontendName, pingUntilAnswered(worker))
	b.say("the frontend goes on at host-a")
}
