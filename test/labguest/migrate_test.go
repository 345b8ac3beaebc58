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

// migrate makes a gateway of the first host, and drains the second. The lab's nodes run under KVM, so the frontend's
// memory is copied while it runs. The second host may have another kernel, or an older system. Then Debian's packages decide
// whether the first offers all its CPU flags. If it does not, the dry run must name them, and the frontend restarts.
func (b *bed) migrate(t *testing.T, l *login, sum string) {
	t.Helper()
	b.sh(t, b.a, `sed -i 's/^classes: \[/&gateway, /; s/^network: {/&publicBridge: br-pub, /' /etc/vcn/vcnd.yaml && systemctl restart vcnd`)
	live, excuse := false, ""
	switch {
	case *systemA == api.OSDebian12 && *systemB == api.OSDebian13:
		excuse = "host host-a has QEMU 7.2"
	case *systemA != *systemB || *installs:
		excuse = "host host-a lacks CPU flags"
	}
	b.await(t, askMax, "the frontend to be able to move", func(ctx context.Context) (bool, string) {
		d, err := query[api.Drain](ctx, b, "host", "drain", "host-b", "--dry-run")
		if err != nil || len(d.Nodes) != 1 {
			return false, fmt.Sprintf("%v %+v", err, d)
		}
		n := d.Nodes[0]
		live = n.Live
		excused := excuse != "" && strings.Contains(n.Why, excuse)
		return n.Moves && (live || excused), fmt.Sprintf("%+v", n)
	})
	const readBoot = "cat /proc/sys/kernel/random/boot_id\n"
	boot := b.run(t, l, shellMax, api.FrontendName, readBoot)
	began := time.Now()
	if out, err := b.vcnctl(bounded(t, activeMax), "host", "drain", "host-b", "--reason", "a fan is loud", "--wait"); err != nil || strings.Contains(out, "stays") {
		t.Fatalf("%v: %s", err, out)
	}
	b.say("the frontend has left host-b after %.0f s; live: %v", time.Since(began).Seconds(), live)
	if events := b.ctl(t, "events", cluster); strings.Contains(events, "node.migration.aborted") {
		t.Fatal(events)
	}
	b.await(t, activeMax, "the frontend to be ready at host-a", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, b, "show", cluster)
		if err != nil {
			return false, err.Error()
		}
		n := b.node(t, r, api.FrontendName)
		return n.Host == "host-a" && n.State == "ready", fmt.Sprintf("%+v", n)
	})
	got := b.run(t, l, shellMax, api.FrontendName, readBoot+"dd if="+file+" iflag=direct bs=1M status=none | sha256sum\n")
	if bootNow, sumNow, _ := strings.Cut(got, "\n"); (bootNow == boot) != live || sumNow != sum {
		t.Errorf("the frontend's boot and its file are %q, and were %q and %q; live: %v", got, boot, sum, live)
	}
	b.run(t, l, shellMax, api.FrontendName, pingUntilAnswered(worker))
	b.say("the frontend goes on at host-a")
}
