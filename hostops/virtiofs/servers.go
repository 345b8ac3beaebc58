package virtiofs

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"vcn/hostops"
	"vcn/internal/qemupath"
)

const (
	qemuUser = "libvirt-qemu"
	// recordName has reservation, node, generation and share. The file holds the server's process group.
	recordName = "%s %s %d %s pid"
	// listening is what virtiofsd logs once it has opened the share. A QEMU that connects earlier would hang with it.
	listening = "Waiting for vhost-user socket connection"
)

// Config says what a host shares.
type Config struct {
	Dir     string               // for sockets and records
	Program string               // empty means /usr/libexec/virtiofsd
	Shares  map[string]Directory // by name
}

// Directory is a path, and the account that reads it for nodes.
type Directory struct {
	Path, User string
	// NoCache makes a node forget each file that it has closed. virtiofsd tells files apart by their inode numbers, which
	// an NFS server uses again while virtiofsd still holds the deleted file for a node's cache. File handles would
	// avoid that, but they need CAP_DAC_READ_SEARCH, with which the server could read files outside the share.
	NoCache bool
}

// Driver is safe for concurrent use, if the calls for one node follow each other.
type Driver struct {
	cfg                  Config
	probeEvery, patience time.Duration

	mu     sync.Mutex
	faults map[string]string
}

// New makes a driver. One without shares still lists and ends the servers of an earlier configuration.
func New(c Config) *Driver {
	c.Program = cmp.Or(c.Program, "/usr/libexec/virtiofsd")
	return &Driver{cfg: c, probeEvery: 15 * time.Second, patience: 20 * time.Second, faults: map[string]string{}}
}

// files returns the paths of a server. The socket's is short, and deploy/apparmor names its ending.
func (d *Driver) files(s hostops.ShareServer) (record, socket string) {
	name := strings.ReplaceAll(fmt.Sprintf(recordName, s.Node.Reservation, s.Node.Node, s.Node.Generation, s.Share), " ", ",")
	return filepath.Join(d.cfg.Dir, name), filepath.Join(d.cfg.Dir, fmt.Sprintf("%.8x.vcnfs", sha256.Sum256([]byte(name))))
}

// runs reports whether a server holds the lock of a record.
func runs(record string) bool {
	f, err := os.Open(record)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	return syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil
}

// Serve is hostops.Shares.
func (d *Driver) Serve(ctx context.Context, n hostops.LeasedNode, name string) (hostops.Share, error) {
	s := hostops.ShareServer{Node: n, Share: name}
	record, socket := d.files(s)
	err := hostops.CheckNode(n.Reservation, n.Node)
	if _, ok := d.cfg.Shares[name]; !ok {
		err = hostops.ErrNotFound
	}
	if err == nil && !runs(record) {
		if _, err = d.within(ctx, func(ctx context.Context) error { return d.start(ctx, s) }); err != nil {
			err = errors.Join(err, d.remove(s))
		}
	}
	if err != nil {
		return hostops.Share{}, fmt.Errorf("serve share %s: %w", name, err)
	}
	return hostops.Share{Name: name, Socket: socket}, nil
}

// start starts a server, and waits until it listens.
func (d *Driver) start(ctx context.Context, s hostops.ShareServer) error {
	who, err := probe(ctx, d.cfg.Shares[s.Share])
	if err != nil {
		return err
	}
	var files syscall.Rlimit
	if err := errors.Join(qemupath.Mkdir(d.cfg.Dir), d.remove(s), syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files)); err != nil {
		return err
	}
	record, socket := d.files(s)
	lock, err := os.OpenFile(record, os.O_CREATE|os.O_RDONLY, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	listener, err := listen(ctx, socket)
	if err != nil {
		return err
	}
	defer listener.Close()
	cmd := scopedCommand(context.WithoutCancel(ctx), who, d.cfg.Program, serverArgs(d.cfg.Shares[s.Share], files.Max)...)
	cmd.ExtraFiles = []*os.File{listener, lock}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	log, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	defer log.Close() // a guest could fill any log
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() { go cmd.Wait() }()
	defer context.AfterFunc(ctx, func() { _ = cmd.Cancel() })()
	if err := os.WriteFile(record, []byte(strconv.Itoa(cmd.Process.Pid)), 0o600); err != nil {
		return errors.Join(err, cmd.Cancel())
	}
	last := ""
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if last = lines.Text(); strings.Contains(last, listening) {
			return syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, 0) // it has inherited vcnd's priority over guests
		}
	}
	return fmt.Errorf("virtiofsd does not start: %s", strings.TrimSpace(last[strings.Index(last, "]")+1:])) // without the time, which would be news each time
}

// listen makes a socket to which only QEMU's user can connect.
func listen(ctx context.Context, path string) (*os.File, error) {
	qemu, err := account(ctx, qemuUser)
	if err != nil {
		return nil, err
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	defer l.Close()
	if err := errors.Join(os.Chmod(path, 0o600), os.Chown(path, int(qemu.Uid), -1)); err != nil {
		return nil, err
	}
	f, err := l.File()
	if err != nil {
		return nil, err
	}
	return f, syscall.SetNonblock(int(f.Fd()), false) // virtiofsd would spin
}

// remove ends a server and removes its files. It does not wait: the process may hang in its file system.
func (d *Driver) remove(s hostops.ShareServer) error {
	record, socket := d.files(s)
	text, _ := os.ReadFile(record) // without it there is nothing to end
	if group, _ := strconv.Atoi(string(text)); group > 1 && runs(record) {
		_ = syscall.Kill(-group, syscall.SIGKILL) // it may just have ended
	}
	return errors.Join(os.RemoveAll(socket), os.RemoveAll(record))
}

// Withdraw is hostops.Shares.
func (d *Driver) Withdraw(ctx context.Context, reservation, node string) error {
	all, err := d.List(ctx)
	for _, s := range all {
		if s.Node.Reservation == reservation && s.Node.Node == node {
			err = errors.Join(err, d.remove(s))
		}
	}
	return err
}

// List is hostops.Shares.
func (d *Driver) List(context.Context) (all []hostops.ShareServer, err error) {
	entries, err := os.ReadDir(d.cfg.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list servers of shares: %w", err)
	}
	for _, e := range entries {
		var s hostops.ShareServer
		if _, err := fmt.Sscanf(strings.ReplaceAll(e.Name(), ",", " "), recordName, &s.Node.Reservation, &s.Node.Node, &s.Node.Generation, &s.Share); err == nil {
			s.Ended = !runs(filepath.Join(d.cfg.Dir, e.Name()))
			all = append(all, s)
		}
	}
	return all, nil
}
