//go:build labguest && labencrypt

package labguest

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// deviceTimeout is how long systemd waits for a disk unless it is told otherwise.
const deviceTimeout = 90 * time.Second

// TestLabEncryptNewHost follows docs/howto/host-storage.md before "vcnd init", with a store of files and a guest.
func TestLabEncryptNewHost(t *testing.T) {
	b := newEncryptBed(t)
	b.encrypt(t, b.page.Block(t, "Make the volume", 2))
	b.found(t, "/root/.config/vcn", "")
	l := b.reserveFrontend(t)
	marker := b.writeMarker(t, l)
	secrets := slices.Concat(marker.secrets(), b.readHostKeys(t), b.readNodeKeys(t))
	b.wantFound(t, "the opened volume", b.searchOpenedVolume(t, secrets), secrets)

	b.reboot(t)
	b.awaitFrontend(t)
	b.wantMarker(t, l, marker)
	b.wantNoneFound(t, secrets)
}

// TestLabEncryptHostInUse follows that page on a host that has a data volume on LVM. Then the host boots twice without Tang.
func TestLabEncryptHostInUse(t *testing.T) {
	b := newEncryptBed(t)
	b.sh(t, b.a, "vgcreate -q "+groupName+" "+oldDevice)
	b.found(t, "/root", "storage: {volumeGroup: "+groupName+", reserve: 64MiB}\n")
	volume, marker := b.createVolume(t), rand.Text()
	b.sh(t, b.a, "echo "+marker+" | dd of="+volume+" conv=fsync")
	written := []secret{key(t, "the marker in the data volume", []byte(marker))}
	secrets := slices.Concat(written, b.readHostKeys(t))
	b.wantFound(t, "the plain disks", b.searchRawDisks(t, secrets), secrets)

	b.encrypt(t, b.page.With(t, "/dev/sdb", oldDevice, "200G", "256M").Block(t, "A host that is in use", 0))
	b.sh(t, b.a, "blkdiscard --force "+oldDevice+"; systemctl start vcnd")
	b.awaitServices(t)

	b.rebootWithoutTang(t)
	b.tang.away.Store(false)
	b.awaitServices(t)
	b.rebootWithoutTang(t)
	b.typePassphrase(t)
	b.awaitServices(t)

	b.await(t, askMax, "the data volume to have its marker", func(ctx context.Context) (bool, string) {
		got, err := b.try(ctx, b.a, "head -n 1 "+volume)
		return got == marker, fmt.Sprint(got, err)
	})
	b.wantFound(t, "the opened volume", b.searchOpenedVolume(t, written), written)
	b.wantNoneFound(t, written) // the page warns that the old keys stay on the system disk
}

// createVolume creates a data volume, and returns its device on the host.
func (b *encryptBed) createVolume(t *testing.T) (device string) {
	t.Helper()
	b.ctl(t, "project", "create", "physics")
	b.ctl(t, "volume", "create", "data", "--project", "physics", "--size", "256MiB")
	b.await(t, askMax, "the logical volume", func(ctx context.Context) (bool, string) {
		var err error
		device, err = b.try(ctx, b.a, "ls /dev/"+groupName+"/vcn.v.*")
		return err == nil, device
	})
	return device
}

// reserveFrontend books the smallest cluster, and waits for its frontend.
func (b *encryptBed) reserveFrontend(t *testing.T) *login {
	t.Helper()
	l := b.newLogin(t)
	spec := filepath.Join(b.dir, "one.yaml")
	if err := os.WriteFile(spec, fmt.Appendf(nil, specText, l.pub), 0o600); err != nil {
		t.Fatal(err)
	}
	b.ctl(t, "reserve", "-f", spec)
	l.at(t, b.awaitFrontend(t))
	return l
}

// marker is a text that a guest has written to its home and, with a prefix each, to its own disk and to its console.
type marker string

func (m marker) secrets() []secret {
	var all []secret
	for _, place := range []string{"home", "disk", "console"} {
		all = append(all, secret{"the marker in the guest's " + place, [][]byte{[]byte(place + "-" + string(m))}})
	}
	return all
}

func (b *encryptBed) writeMarker(t *testing.T, l *login) marker {
	t.Helper()
	m := rand.Text()
	b.run(t, l, shellMax, api.FrontendName, "m="+m+`
echo home-$m >marker
echo disk-$m >/var/tmp/marker
echo console-$m | sudo tee /dev/console >/dev/null
sync
`)
	b.say("the guest has written its marker")
	return marker(m)
}

func (b *encryptBed) wantMarker(t *testing.T, l *login, m marker) {
	t.Helper()
	if err := l.reconnect(); err != nil {
		t.Fatal(err)
	}
	if got, want := b.run(t, l, shellMax, api.FrontendName, "cat marker /var/tmp/marker\n"), fmt.Sprintf("home-%s\ndisk-%[1]s", m); got != want {
		t.Fatalf("the guest reads %q, want %q", got, want)
	}
	b.say("the guest reads its marker")
}

// rebootWithoutTang reboots the host while Tang does not answer. People must be able to log in, and nothing of vcn may start.
func (b *encryptBed) rebootWithoutTang(t *testing.T) {
	t.Helper()
	b.tang.away.Store(true)
	b.reboot(t)
	asked := b.tang.refused.Load()
	time.Sleep(deviceTimeout + 10*time.Second) // no event says that a timeout has not struck
	b.await(t, askMax, "Clevis to ask Tang again", func(context.Context) (bool, string) {
		return b.tang.refused.Load() > asked, "it has given up"
	})
	b.sh(t, b.a, "for unit in ssh systemd-user-sessions getty.target; do systemctl is-active $unit; done")
	if started := b.sh(t, b.a, "journalctl -q -b -u vcnd -u vcnd-target -u libvirtd -u virtlogd -u libvirt-guests"); started != "" {
		t.Fatalf("services have started or failed without the volume:\n%s", started)
	}
	if out, err := b.try(bounded(t, askMax), b.a, "touch /var/lib/vcn/identity.json"); err == nil || !strings.Contains(out, "not permitted") {
		t.Fatalf("want the bare mount point to refuse a file; got %v: %s", err, out)
	}
	b.say("without Tang the host waits")
}

// typePassphrase answers the question of the boot at a terminal.
func (b *encryptBed) typePassphrase(t *testing.T) {
	t.Helper()
	agent := strings.TrimSpace(b.page.Block(t, "When Tang is away", 0))
	var out strings.Builder
	if err := b.a.run(bounded(t, askMax), strings.NewReader(b.passphrase+"\n"), &out, "script -qec "+agent+" /dev/null"); err != nil {
		t.Fatalf("%s: %v: %s", agent, err, &out)
	}
}
