//go:build rooted

package libvirt

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/hostops"
	"vcn/hostops/iscsi"
	"vcn/hostops/iscsi/scsi"
	"vcn/hostops/qcow2"
)

func succeeds(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// fullFile is a volume whose store has no room.
type fullFile struct{ scsi.File }

func (fullFile) WriteAt([]byte, int64) (int, error) { return 0, unix.ENOSPC }

// serve exports a file over iSCSI, on the loopback of libvirtd.
func (h *host) serve(t *testing.T, path string, full bool) hostops.Disk {
	t.Helper()
	log, id := slog.New(slog.DiscardHandler), fmt.Sprint("v", h.serial.Add(1))
	f, err := scsi.OpenFile(path)
	if succeeds(t, err); full {
		f = fullFile{f}
	}
	unit, err := scsi.NewUnit(f, scsi.Config{VolumeID: id, Log: log})
	succeeds(t, err)
	ns, err := os.Open(h.netns)
	succeeds(t, err)
	defer ns.Close()
	var l net.Listener
	var wg sync.WaitGroup
	wg.Go(func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		if err = unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET); err == nil {
			l, err = net.Listen("tcp", "127.0.0.1:0")
		}
	})
	wg.Wait()
	succeeds(t, err)
	d := hostops.ISCSIDisk{
		Portal: netip.MustParseAddrPort(l.Addr().String()), IQN: hostops.TargetIQN(id), LUN: 1,
		Initiator: hostops.InitiatorIQN("host-1"), User: "u", Secret: "correct-horse-battery",
	}
	server := iscsi.NewServer(iscsi.Config{Log: log})
	succeeds(t, server.Publish(t.Context(), iscsi.Target{Name: d.IQN, Device: unit, Epoch: 1, Access: []iscsi.Access{
		{Initiator: d.Initiator, Addr: d.Portal.Addr(), CHAP: iscsi.CHAP{User: d.User, Secret: d.Secret}},
	}}))
	wg.Go(func() { _ = server.Serve(l) })
	t.Cleanup(func() {
		server.Close()
		wg.Wait()
		succeeds(t, unit.Close())
	})
	return hostops.Disk{ISCSI: &d}
}

// block is hosttest.DomainsEnv.Block. The boot sector has the firmware write it to the second sector, and halts.
func (h *host) block(t *testing.T, s *hostops.DomainSpec) {
	disk := make([]byte, 1<<20)
	// mov ax,0301h; mov bx,7c00h; mov cx,2; mov dx,80h; int 13h; cli; hlt
	copy(disk, "\xb8\x01\x03\xbb\x00\x7c\xb9\x02\x00\xba\x80\x00\xcd\x13\xfa\xf4")
	copy(disk[510:], "\x55\xaa")
	succeeds(t, os.WriteFile(s.Disk.Path, disk, 0o600))
	s.Disk = h.serve(t, s.Disk.Path, true)
	succeeds(t, h.driver(t).Ensure(t.Context(), *s))
}

// move has a running machine go on with a copy of one disk.
func move(t *testing.T, d *Driver, s hostops.DomainSpec, to ...hostops.DataDisk) {
	t.Helper()
	succeeds(t, d.Mirror(t.Context(), s.Reservation, s.Node, s.Generation, to, 0))
	for ; ; time.Sleep(10 * time.Millisecond) {
		if state, err := d.Mirrored(t.Context(), s.Reservation, s.Node); err != nil || state.Disks == 0 {
			t.Fatalf("the mirror has ended: %v", err)
		} else if state.Ready {
			break
		}
	}
	succeeds(t, d.Pivot(t.Context(), s.Reservation, s.Node, to))
}

func readOnly(t *testing.T, h *host) {
	d := h.driver(t)
	places := []hostops.Disk{h.serve(t, h.file(t, 1<<20), false), {Path: h.file(t, 1<<20)}, h.serve(t, h.file(t, 1<<20), false)}
	s := h.specs(t, d)("frontend", 1)
	s.Disk.Path = h.file(t, 1<<20)
	succeeds(t, d.Ensure(t.Context(), s), d.Plug(t.Context(), s.Reservation, s.Node, 1, hostops.DataDisk{Serial: "old", Disk: places[0], ReadOnly: true}))
	name := domainName(s.Reservation, s.Node)
	for i, place := range places {
		if i > 0 {
			move(t, d, s, hostops.DataDisk{Serial: "old", Disk: place})
		}
		// QEMU refuses the writes, and a migration goes by libvirt's definition.
		blocks, definition := h.virsh(t, "qemu-monitor-command", name, "query-block"), h.virsh(t, "dumpxml", name)
		if !strings.Contains(blocks, `"ro":true`) || !strings.Contains(definition, "<readonly/>") || !strings.Contains(definition, " error_policy='report'") {
			t.Errorf("after %d moves it is writable, or a write stops the guest:\n%s\n%s", i, blocks, definition)
		}
	}
}

func thin(t *testing.T, h *host) {
	const sizeBytes, dataBytes = 1 << 30, 8 << 20
	d := h.driver(t)
	path := filepath.Join(h.dir, "thin"+qcow2.Suffix)
	f, err := os.Create(path)
	succeeds(t, err, os.WriteFile(qcow2.BaseOf(path), bytes.Repeat([]byte{1}, dataBytes/2), 0o644), os.Truncate(qcow2.BaseOf(path), sizeBytes/2))
	succeeds(t, qcow2.Format(f, path, sizeBytes), f.Close())
	run(t, "qemu-io", "-f", "qcow2", path, "-c", fmt.Sprint("write 700M ", dataBytes/2))
	for name, from := range map[string]hostops.Disk{"served": h.serve(t, path, false), "local": {Path: path, Base: qcow2.BaseOf(path)}} {
		copied := h.file(t, 0)
		succeeds(t, os.Truncate(copied, sizeBytes))
		s := h.specs(t, d)(name, 1)
		s.Disk = from
		succeeds(t, d.Ensure(t.Context(), s))
		began := time.Now()
		move(t, d, s, hostops.DataDisk{Disk: h.serve(t, copied, false)})
		took := time.Since(began)
		var stat unix.Stat_t
		succeeds(t, d.Remove(t.Context(), s.Reservation, s.Node), unix.Stat(copied, &stat))
		if t.Logf("%s: the copy takes %d KiB after %v", name, stat.Blocks/2, took); stat.Blocks*512 > dataBytes*5/4 {
			t.Errorf("%s: the overlay has only %d KiB of data", name, dataBytes>>10)
		}
		run(t, "qemu-img", "compare", "-f", "qcow2", "-F", "raw", path, copied)
	}
}
