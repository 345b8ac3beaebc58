//go:build lab

package lab_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/iscsi/iscsitest"
	"vcn/test/lab"
)

const (
	lifeHere   = "10.78.0.254" // this host on the cable
	lifeThere  = "10.78.0.1"
	lifeVolume = 32 << 20
	lifeLoad   = 30 // flushes of each writer before the power is cut
	readyMax   = 8 * time.Minute
	recoverMax = 20 * time.Minute // of a machine that is emulated, beside others
	lossBlocks = 256
	proberName = "prober"
	writerName = "writer"
	lifeUser   = "life"
	lifeSecret = "life-secret-0123"
	lifeUnit   = "vcnd-target"
)

// lifeTarget is a target process in the machine: a unit of its own with a
// configuration of its own.
type lifeTarget struct {
	name   string // of its unit and its directory
	port   int
	engine string
	more   string // further configuration of its storage
}

var lifeTargets = []lifeTarget{
	{name: lifeUnit, port: 3260, engine: "embedded"},
	{name: lifeUnit + "-through", port: 3261, engine: "embedded", more: ", writeThrough: true"},
	{name: lifeUnit + "-lio", port: 3262, engine: "lio"},
}

// lifeDisks are the volumes, each with a writer. The last has none: see lose.
var lifeDisks = []struct {
	id     string
	target int // index of lifeTargets
	lvm    bool
}{
	{"file", 0, false}, {"lvm", 0, true}, {"through", 1, false}, {"lio", 2, true}, {"lio-file", 2, false}, {lossVolume, 0, false},
}

const lossVolume = "lost"

func (l lifeTarget) dir() string    { return "/srv/" + l.name }
func (l lifeTarget) socket() string { return l.dir() + "/target.sock" }
func (l lifeTarget) portal() string { return fmt.Sprintf("%s:%d", lifeThere, l.port) }

func (l lifeTarget) writesThrough() bool {
	return l.engine == "lio" || strings.Contains(l.more, "writeThrough: true")
}

func (l lifeTarget) conf() string {
	return fmt.Sprintf("name: one\naddress: %s\ndataDir: %s\nclasses: [storage]\nstorage: {engine: %s, portal: %q%s}\n",
		lifeThere, l.dir(), l.engine, l.portal(), l.more)
}

// life is the machine that is going to die, and those who use it.
type life struct {
	m       *lab.Machine
	cable   *lab.Cable
	dir     string
	exports []hostops.Export // of lifeDisks, in their order
	writers []*writer
}

// targetLife cuts the power of a storage host under load. The host has two empty disks.
func targetLife(t *testing.T, cable *lab.Cable, m *lab.Machine) {
	l := &life{m: m, cable: cable, dir: t.TempDir()}
	if err := l.cable.Address(t.Context(), lifeHere+"/24"); err != nil {
		t.Fatal(err)
	}
	l.furnish(t)
	l.up(t)
	l.makeVolumes(t)
	l.serve(t)
	for n, d := range lifeDisks {
		if x := lifeTargets[d.target]; d.id != lossVolume {
			l.writers = append(l.writers, newWriter(d.id, l.attach(t, n), x.writesThrough(), uint64(n)))
		}
	}
	stop := make(chan struct{})
	for _, w := range l.writers {
		w.start(stop)
	}
	l.awaitWriters(t, readyMax, "each to have flushed often", func(w *writer) bool { return w.Flushes.Load() >= lifeLoad })
	floor := l.writeUnflushed(t)
	if err := l.m.Kill(); err != nil {
		t.Fatal(err)
	}
	killed, prober := time.Now(), l.probe()
	if err := l.m.Boot(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.up(t)
	l.serve(t)
	l.checkProber(t, prober) // first: its logins take the time that the checks of the volumes want
	for n := range l.writers {
		l.recoverWriter(t, n, stop)
	}
	t.Logf("all write again %.1f s after the power was cut", time.Since(killed).Seconds())
	l.wantRefused(t)
	l.serveNextGeneration(t, len(lifeDisks)-1)
	lost := l.countLost(t, floor)
	more := map[*writer]int64{}
	for _, w := range l.writers {
		more[w] = w.Flushes.Load() + flushEvery
	}
	l.awaitWriters(t, recoverMax, "each to go on", func(w *writer) bool { return w.Flushes.Load() >= more[w] })
	close(stop)
	for _, w := range l.writers {
		if err := <-w.ended; err != nil {
			t.Error(err)
		}
	}
	l.report(t, lost)
}

// furnish fills the machine's first disk, which outlives its death: targets with
// their configurations, vcnd and the hand, as an operator's root would have them.
func (l *life) furnish(t *testing.T) {
	t.Helper()
	sh(t, l.m, "mkfs.ext4 -q /dev/disk/by-id/virtio-spare0 && mkdir -p /srv && mount /dev/disk/by-id/virtio-spare0 /srv && vgcreate -q life /dev/disk/by-id/virtio-spare1")
	giveHand(t, l.m)
	if err := l.m.PutFile(t.Context(), vcndPath(), "/srv/bin/vcnd"); err != nil {
		t.Fatal(err)
	}
	unit, err := os.ReadFile(filepath.Join("..", "..", "deploy", "vcnd-target.service"))
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range lifeTargets {
		text := strings.Replace(string(unit), "/usr/local/bin/vcnd target\n", "/srv/bin/vcnd target --config "+x.dir()+".yaml\n", 1)
		if text == string(unit) {
			t.Fatal("deploy/vcnd-target.service starts something else than before")
		}
		for path, text := range map[string]string{"/srv/units/" + x.name + ".service": text, x.dir() + ".yaml": x.conf()} {
			if err := l.m.Put(t.Context(), strings.NewReader(text), path, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	sh(t, l.m, "sync; umount /srv")
}

// vcndPath is the program under test.
func vcndPath() string {
	if dir := os.Getenv("VCN_BIN"); dir != "" {
		return filepath.Join(dir, "vcnd")
	}
	return filepath.Join("..", "..", "build", "vcnd")
}

// up is what a host's own root does at boot. The volume group comes late, as
// disks do that are slow to be found: initiators must not hear that their
// target does not exist.
func (l *life) up(t *testing.T) {
	t.Helper()
	sh(t, l.m, `ip addr add `+lifeThere+`/24 dev eth0
		ip link set eth0 up
		mkdir -p /srv
		mount /dev/disk/by-id/virtio-spare0 /srv
		cp /srv/units/* /etc/systemd/system/
		systemctl daemon-reload
		udevadm settle
		vgchange -q -an life
		systemctl start $(cd /srv/units && echo *.service)
		sleep 1
		vgchange -q -ay life`)
	for _, x := range lifeTargets {
		await(t, readyMax, x.name+" to answer", func() (bool, error) {
			name, err := tryHand[string](t.Context(), l.m, "engine", handWork{Socket: x.socket()})
			if err == nil && name != x.engine {
				t.Fatalf("%s is served by engine %s", x.name, name)
			}
			return err == nil, err
		})
	}
}

// makeVolumes makes the volumes with the drivers.
func (l *life) makeVolumes(t *testing.T) {
	t.Helper()
	for _, d := range lifeDisks {
		w := handWork{Volume: &hostops.VolumeSpec{ID: d.id, SizeBytes: lifeVolume}, Dir: "/srv/volumes"}
		if d.lvm {
			w.Dir, w.Group = "", "life"
		}
		path := hand[string](t, l.m, "volume", w)
		e := hostops.Export{Volume: d.id, Path: path, IQN: hostops.TargetIQN(d.id), Generation: 1}
		for _, who := range []string{writerName, proberName} {
			e.Access = append(e.Access, hostops.Access{
				Initiator: hostops.InitiatorIQN(who), Addr: netip.MustParseAddr(lifeHere), User: lifeUser, Secret: lifeSecret,
			})
		}
		l.exports = append(l.exports, e)
	}
}

// serve publishes the volumes, as vcnd does also after a start: a disk that was
// found later than the target process waits for is served from then on.
func (l *life) serve(t *testing.T) {
	t.Helper()
	for n, e := range l.exports {
		hand[string](t, l.m, "publish", handWork{Socket: lifeTargets[lifeDisks[n].target].socket(), Export: &e})
	}
}

// startTied starts a process that ends with this one, however that ends. The kernel
// ties it to the thread that started it, so that one waits with it.
func startTied(t *testing.T, cmd *exec.Cmd) (ended <-chan struct{}) {
	t.Helper()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started, done := make(chan error, 1), make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait()
		}
	}()
	if err := <-started; err != nil {
		t.Fatal(err)
	}
	return done
}

// attach opens one of lifeDisks through a process on the cable, which has the block layer and initiator of a guest's QEMU.
func (l *life) attach(t *testing.T, n int) *nbd {
	t.Helper()
	id, x := lifeDisks[n].id, lifeTargets[lifeDisks[n].target]
	socket := filepath.Join(l.dir, fmt.Sprintf("%s-%d.sock", id, l.exports[n].Generation))
	opts := fmt.Sprintf("driver=raw,file.driver=iscsi,file.transport=tcp,file.portal=%s,file.target=%s,file.lun=1,file.user=%s,file.password=%s,file.initiator-name=%s",
		x.portal(), hostops.TargetIQN(id), lifeUser, l.secret(id), hostops.InitiatorIQN(writerName))
	cmd := l.cable.Command(context.WithoutCancel(t.Context()), "qemu-nbd", "--socket", socket, "--persistent", "--cache=none", "--image-opts", opts)
	said := &strings.Builder{}
	cmd.Stdout, cmd.Stderr = said, said
	ended := startTied(t, cmd)
	var disk *nbd
	t.Cleanup(func() {
		if disk != nil {
			_ = disk.Close()
		}
		_ = cmd.Process.Kill()
		<-ended
		t.Logf("qemu-nbd of %s says: %s", id, said)
	})
	await(t, readyMax, "QEMU to have logged in to "+id, func() (ok bool, err error) {
		disk, err = dialNBD(socket)
		return err == nil, err
	})
	if disk.Size != lifeVolume {
		t.Fatalf("volume %s has %d bytes, want %d", id, disk.Size, lifeVolume)
	}
	return disk
}

// awaitWriters waits for all writers, none of which may end.
func (l *life) awaitWriters(t *testing.T, limit time.Duration, what string, ok func(*writer) bool) {
	t.Helper()
	deadline := time.After(limit)
	for _, w := range l.writers {
		for !ok(w) {
			select {
			case err := <-w.ended:
				t.Fatalf("a writer has ended: %v", err)
			case <-deadline:
				t.Fatalf("waited %v in vain for %s: not %s, after %d writes and %d flushes", limit, what, w.name, w.Ops.Load(), w.Flushes.Load())
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
}

func (l *life) config(id string, x lifeTarget, who string) iscsitest.Config {
	return iscsitest.Config{Addr: x.portal(), Initiator: hostops.InitiatorIQN(who), Target: hostops.TargetIQN(id), User: lifeUser, Secret: l.secret(id), LUN: 1}
}

// report says what was seen.
func (l *life) report(t *testing.T, lost int) {
	t.Helper()
	for _, w := range l.writers {
		t.Logf("%s: %d blocks written, %d flushes, pauses %v, %d blocks acknowledged and not there after the cut", w.name, w.Ops.Load(), w.Flushes.Load(), w.Pauses, w.Lost)
		if w.through && w.Lost > 0 {
			t.Errorf("%s: acknowledged in write-through mode and lost: %d", w.name, w.Lost)
		}
	}
	t.Logf("of %d blocks that were written and not flushed, %d were lost", lossBlocks, lost)
	if lost == 0 {
		t.Error("nothing was lost that was not flushed: this test could not tell a flush that does nothing")
	}
}

// probes are what a prober's logins came to.
type probes struct {
	stop  chan struct{}
	done  sync.WaitGroup
	mu    sync.Mutex
	count map[string]int // by volume and outcome
	bad   []string
}

// probe logs in to each volume, again and again.
func (l *life) probe() *probes {
	p := &probes{stop: make(chan struct{}), count: map[string]int{}}
	for _, d := range lifeDisks {
		p.done.Go(func() {
			// One that waits long for a dead machine misses how it comes back. A slow one is given more.
			for patience := time.Second; ; patience += 20 * time.Millisecond {
				rest := 20 * time.Millisecond
				if p.seen(d.id) {
					rest = 500 * time.Millisecond // the other volumes need the machine's processor to come back
				}
				select {
				case <-p.stop:
					return
				case <-time.After(rest):
				}
				_ = l.cable.Do(func() error {
					c := l.config(d.id, lifeTargets[d.target], proberName)
					c.Timeout = patience
					k, err := iscsitest.Login(c)
					if err == nil {
						err = k.Close()
					}
					p.note(d.id, err)
					return nil
				})
			}
		})
	}
	return p
}

// note sorts an outcome. An initiator gives up at a class 2 (RFC 7143 11.13.5);
// class 3 and silence it repeats.
func (p *probes) note(id string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var refused *iscsitest.Refused
	switch {
	case err == nil:
		p.count[id+" let in"]++
	case errors.As(err, &refused):
		p.count[fmt.Sprintf("%s refused %02x%02x", id, refused.Class, refused.Detail)]++
		if refused.Class != 3 {
			p.bad = append(p.bad, fmt.Sprintf("%s: %v", id, err))
		}
	default:
		p.count[id+" not reached"]++
	}
}

// seen reports whether the prober has missed a volume, and was let in since.
func (p *probes) seen(id string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.count[id+" let in"] > 0 && p.count[id+" not reached"] > 0
}

func (l *life) checkProber(t *testing.T, p *probes) {
	t.Helper()
	for _, d := range lifeDisks {
		await(t, recoverMax, "the prober to be let in to "+d.id, func() (bool, error) {
			seen := p.seen(d.id)
			p.mu.Lock()
			defer p.mu.Unlock()
			return seen, fmt.Errorf("%v", p.count)
		})
	}
	close(p.stop)
	p.done.Wait()
	t.Logf("the prober: %v", p.count)
	if len(p.bad) > 0 {
		t.Errorf("%d logins were refused for good, the first: %s", len(p.bad), p.bad[0])
	}
}
