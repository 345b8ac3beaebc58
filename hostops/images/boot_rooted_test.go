//go:build rooted

package images

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/rolls"
)

// bed boots frontends of one cluster after another, with the same data volumes.
type bed struct {
	t      *testing.T
	dir    string
	recipe rolls.Recipe
	image  hostops.Image
	key    ssh.Signer
	port   int
	volume string // a blank disk at first
	data   string // one that holds something which is no file system

	workers   []rolls.Node // that the seed names; they do not run
	memoryMiB int
	uefi      bool // the machine is that of a node with devices
}

// frontend is one running node.
type frontend struct {
	*bed
	console string
	ended   chan error
	hostKey ssh.PublicKey
	logins  map[string]*ssh.Client // by user: each costs an emulated processor a second
}

func newBed(ctx context.Context, t *testing.T) *bed {
	_, recipes, ims := builtImages(ctx, t)
	return bedOf(t, recipes[rolls.ApplianceFrontend], ims[rolls.ApplianceFrontend])
}

func bedOf(t *testing.T, recipe rolls.Recipe, image hostops.Image) *bed {
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	b := &bed{t: t, recipe: recipe, image: image, memoryMiB: 512}
	if b.key, err = ssh.NewSignerFromKey(private); err != nil {
		t.Fatal(err)
	}
	if b.dir, err = os.MkdirTemp("/var/tmp", "vcn-boot-"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(b.dir) })
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b.port = l.Addr().(*net.TCPAddr).Port
	l.Close()
	b.volume, b.data = filepath.Join(b.dir, "homes"), filepath.Join(b.dir, "data")
	b.grow(256 << 20)
	if err := os.WriteFile(b.data, bytes.Repeat([]byte("precious"), 8<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	return b
}

// grow makes the data volume larger, and blank at first.
func (b *bed) grow(size int64) {
	b.t.Helper()
	f, err := os.OpenFile(b.volume, os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		err = f.Truncate(size)
		f.Close()
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// boot starts the frontend of a new cluster, whose accounts are numbered in this order.
func (b *bed) boot(ctx context.Context, users ...string) *frontend {
	b.t.Helper()
	c := rolls.Cluster{
		ID: "test", Name: "lab", Project: "studio", Subnet: "10.1.0.0/16",
		Mounts: []rolls.Mount{{Volume: "v-0123456789abcdef01", Name: "homework", Path: "/home"}, {Volume: "v-data", Name: "data", Path: "/data"}},
		Nodes: []rolls.Node{{Name: "frontend", Role: "frontend", CPUs: 1, MemoryMiB: b.memoryMiB,
			Private: rolls.NIC{MAC: "52:54:00:01:01:01", Address: "10.1.0.1/16"},
			Public:  &rolls.NIC{MAC: "52:54:00:01:01:02", Address: "10.0.2.15/24", Gateway: "10.0.2.2"}}},
	}
	c.Nodes = append(c.Nodes, b.workers...)
	for i, name := range users {
		c.Users = append(c.Users, rolls.User{Name: name, UID: 2001 + i, Admin: name == "alice",
			Keys: []string{strings.TrimSpace(string(ssh.MarshalAuthorizedKey(b.key.PublicKey())))}})
	}
	var err error
	if c.Secrets, err = rolls.MakeSecrets([]rolls.Recipe{b.recipe}, namesOf(c.Nodes), users, rand.Reader); err != nil {
		b.t.Fatal(err)
	}
	tarball, err := rolls.Render(c, "frontend", b.recipe, b.image.Manifest)
	if err != nil {
		b.t.Fatal(err)
	}
	iso, err := rolls.SeedISO(tarball)
	if err != nil {
		b.t.Fatal(err)
	}
	seed, disk := filepath.Join(b.dir, "seed.iso"), filepath.Join(b.dir, "disk")
	if err := os.WriteFile(seed, iso, 0o600); err != nil {
		b.t.Fatal(err)
	}
	if out, err := exec.CommandContext(ctx, "cp", "--sparse=always", "--reflink=auto", b.image.Root, disk).CombinedOutput(); err != nil {
		b.t.Fatalf("copy disk: %v: %s", err, out)
	}
	f := &frontend{bed: b, console: filepath.Join(b.dir, "console-"+users[0]), ended: make(chan error, 1), logins: map[string]*ssh.Client{}}
	if f.hostKey, _, _, _, err = ssh.ParseAuthorizedKey([]byte(c.Secrets.HostKey("frontend"))); err != nil {
		b.t.Fatal(err)
	}
	drive := func(id, path string) string {
		return "file=" + path + ",if=none,id=" + id + ",format=raw,cache=writeback,discard=unmap"
	}
	cmd := exec.CommandContext(ctx, "qemu-system-x86_64",
		"-cpu", facts.EmulatedCPU(), "-m", strconv.Itoa(b.memoryMiB), "-smp", "1", "-no-reboot",
		"-nodefaults", "-display", "none", "-serial", "file:"+f.console,
		"-kernel", b.image.Kernel, "-initrd", b.image.Initrd, "-append", b.image.Manifest.Cmdline+" console=ttyS0 panic=-1 "+facts.EmulatedCmdline(facts.TSCKHz()),
		"-drive", drive("root", disk), "-device", "virtio-blk-pci,drive=root",
		"-drive", drive("data", b.data), "-device", "virtio-blk-pci,drive=data,serial=v-data",
		"-drive", drive("homes", b.volume), "-device", "virtio-blk-pci,drive=homes,serial=v-0123456789abcdef01",
		"-device", "virtio-rng-pci", "-netdev", "user,id=n0,restrict=on", "-device", "virtio-net-pci,netdev=n0,romfile=,mac=52:54:00:01:01:01",
		"-netdev", fmt.Sprintf("user,id=n1,restrict=on,hostfwd=tcp:127.0.0.1:%d-10.0.2.15:22", b.port),
		"-device", "virtio-net-pci,netdev=n1,romfile=,mac=52:54:00:01:01:02")
	cmd.Args = append(cmd.Args, b.machine(seed)...)
	var said bytes.Buffer
	cmd.Stderr = &said
	// The guest must not outlive a test that was killed. The signal comes when the starting
	// thread ends, so the test keeps its thread.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		b.t.Fatal(err)
	}
	go func() { f.ended <- cmd.Wait() }()
	b.t.Cleanup(func() {
		if _ = cmd.Process.Kill(); b.t.Failed() {
			text, _ := os.ReadFile(f.console)
			b.t.Logf("console:\n%s\n%s", text, &said)
		}
	})
	return f
}

// machine returns QEMU's arguments for the type of machine, and for the seed in it.
func (b *bed) machine(seed string) []string {
	if b.uefi {
		return []string{"-machine", "q35,accel=tcg", "-bios", "/usr/share/ovmf/OVMF.fd",
			"-drive", "file=" + seed + ",if=none,id=seed,format=raw,readonly=on", "-device", "virtio-blk-pci,drive=seed,serial=vcn-seed"}
	}
	return []string{"-machine", "pc,accel=tcg", "-drive", "file=" + seed + ",if=ide,media=cdrom,format=raw,readonly=on"}
}

func namesOf(nodes []rolls.Node) (names []string) {
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return names
}

// says waits for words on the console.
func (f *frontend) says(ctx context.Context, words string) {
	f.t.Helper()
	for ; ; time.Sleep(100 * time.Millisecond) {
		if text, _ := os.ReadFile(f.console); strings.Contains(string(text), words) {
			return
		}
		if ctx.Err() != nil {
			f.t.Fatalf("the console does not say %q", words)
		}
	}
}

// login waits for the server to come up.
func (f *frontend) login(ctx context.Context, user string) *ssh.Client {
	f.t.Helper()
	c := &ssh.ClientConfig{User: user, Auth: []ssh.AuthMethod{ssh.PublicKeys(f.key)}, HostKeyCallback: ssh.FixedHostKey(f.hostKey), Timeout: time.Minute}
	for f.logins[user] == nil {
		client, err := ssh.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", f.port), c)
		if err == nil {
			f.logins[user] = client
			f.t.Cleanup(func() { client.Close() })
		} else if ctx.Err() != nil {
			f.t.Fatalf("log in as %s: %v", user, err)
		} else {
			time.Sleep(200 * time.Millisecond)
		}
	}
	return f.logins[user]
}

// ssh runs a command as a user.
func (f *frontend) ssh(ctx context.Context, user, command string) string {
	f.t.Helper()
	s, err := f.login(ctx, user).NewSession()
	if err != nil {
		f.t.Fatal(err)
	}
	defer s.Close()
	out, err := s.CombinedOutput(command)
	if err != nil {
		f.t.Errorf("%s: %s: %v: %s", user, command, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (f *frontend) want(ctx context.Context, user, command, want string) {
	f.t.Helper()
	if got := f.ssh(ctx, user, command); got != want {
		f.t.Errorf("%s: %s: %q, want %q", user, command, got, want)
	}
}

// powerOff ends the node as the end of a slot does, and checks that both volumes were
// unmounted before.
func (f *frontend) powerOff(ctx context.Context) {
	f.t.Helper()
	f.ssh(ctx, "alice", "sudo systemctl --no-block poweroff")
	select {
	case <-f.ended:
	case <-ctx.Done():
		f.t.Fatal("the node does not power off")
	}
	for _, disk := range []string{f.volume, f.data} {
		out, err := exec.CommandContext(ctx, "dumpe2fs", "-h", disk).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "clean\n") || strings.Contains(string(out), "needs_recovery") {
			f.t.Errorf("%s was not unmounted: %v: %s", disk, err, out)
		}
	}
}

// TestDataVolumesOutliveTheirCluster boots the frontends of two clusters, one after the other,
// with the same data volumes.
func TestDataVolumesOutliveTheirCluster(t *testing.T) {
	runtime.LockOSThread() // see boot
	defer runtime.UnlockOSThread()
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Minute)
	defer cancel()
	b := newBed(ctx, t)

	f := b.boot(ctx, "alice", "bob")
	f.says(ctx, "waiting for volume data at /data: there is something on /dev/vdb that is no file system")
	f.says(ctx, "vcn: phase users")
	f.want(ctx, "bob", "echo essay >homework && stat -c '%U %u' homework", "bob 2002")
	f.want(ctx, "alice", "sudo touch /data/x 2>&1 | grep -o Read-only", "Read-only")
	f.want(ctx, "alice", "sudo head -c 8 /dev/vdb", "precious")
	f.ssh(ctx, "alice", "sudo mke2fs -q -F -t ext4 /dev/vdb") // its owner decides
	f.says(ctx, "volume data is at /data")
	f.says(ctx, "vcn: phase home")
	f.ssh(ctx, "alice", "sudo mount -t nfs4 frontend:/home /mnt && sudo mount -t nfs4 frontend:/data /srv")
	f.want(ctx, "bob", "cat /mnt/bob/homework && ls /srv", "essay\nlost+found")
	f.ssh(ctx, "alice", "sudo umount /mnt /srv")
	f.powerOff(ctx)

	b.grow(1 << 30)
	f = b.boot(ctx, "bob", "alice") // with each other's numbers
	f.says(ctx, "vcn: phase home")
	f.want(ctx, "bob", "cat homework && stat -c '%U %u' homework .", "essay\nbob 2001\nbob 2001")
	f.want(ctx, "bob", "ssh frontend hostname", "frontend") // by the key that his home has from the first cluster
	f.want(ctx, "bob", "test $(df -BM --output=size ~ | tail -n 1 | tr -dc 0-9) -gt 900 && echo grown", "grown")
	f.powerOff(ctx)
}
