//go:build rooted && scenarios

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
	"vcn/test/refsite"
)

const (
	twoSizes = `
workers:
  - {name: large, count: 1, cpus: 8, memory: 2GiB, disk: 4GiB}
  - {name: small, count: 1}
frontend: {cpus: 2, memory: 2GiB}
home: 256MiB
rolls: [slurm]
name: nfs
project: e2e
slot: {start: asap, for: 1h}
users: [{name: alice, admin: true, keys: ["KEY"]}]
`
	// nfsClient prints the size of requests, the connections, and the read-ahead before and after udev has seen the mount.
	nfsClient = `ahead=/sys/class/bdi/$(mountpoint -d /home)
dd if=/dev/zero of=$(hostname) bs=1M count=16 conv=fsync status=none
before=$(cat $ahead/read_ahead_kb)
sudo systemctl start systemd-udevd && sudo udevadm trigger --settle --action=add $ahead
echo $(findmnt -no OPTIONS /home | grep -o 'rsize=[0-9]*') $(ss -Htn dport = 2049 | wc -l) $before $(cat $ahead/read_ahead_kb)
`
	// growsOnline grows a copy of the homes' empty file system while it is mounted, and prints its TiB. The copy is in
	// memory, because a store on ext4 holds no such disk.
	growsOnline = `sudo sh -e <<'END'
disk=$(findmnt -no SOURCE /home)
fsfreeze -f /home; cp --sparse=always $disk /dev/shm/disk; fsfreeze -u /home
modprobe loop; loop=$(losetup -f --show /dev/shm/disk)
mount -o noinit_itable $loop /mnt
truncate -s SIZE /dev/shm/disk; losetup -c $loop
began=$(date +%s); resize2fs $loop >/dev/null 2>&1
echo $(stat -fc %S /mnt) $(df -BT --output=size /mnt | tail -n 1) in $(($(date +%s) - began)) s
END
`
)

func TestReferenceSiteNFSFollowsTheSizesOfNodes(t *testing.T) {
	startHosts(t)
	alice := newLogin(t)
	key, err := os.ReadFile(alice.key + ".pub")
	file := filepath.Join(t.TempDir(), "nfs.yaml")
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(twoSizes, "KEY", strings.TrimSpace(string(key)), 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	ctl(t, "reserve", "-f", file)
	releaseLater(t, "nfs")
	awaitState(t, "nfs", api.StateActive, 2*provisionMax)
	for _, c := range []struct{ node, script, want string }{
		{api.FrontendName, "echo $(sudo cat /proc/fs/nfsd/threads /proc/fs/nfsd/max_block_size)\n", "16 1048576"},
		{"large-0", nfsClient, "rsize=1048576 2 256 256"},
		{"small-0", nfsClient, "rsize=1048576 1 128 128"},
		{api.FrontendName, strings.Replace(growsOnline, "SIZE", fmt.Sprint(refsite.VolumeBytes), 1), "4096 20T"},
	} {
		got := strings.TrimSpace(alice.anew().run(t, provisionMax, "nfs", c.node, c.script))
		if t.Logf("%s: %s", c.node, got); !strings.HasPrefix(got, c.want) {
			t.Errorf("want %q", c.want)
		}
	}
}
