package ceph

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"uuid"
)

const (
	osds     = 3
	osdBytes = 8 << 30
	// User is the user whose key Keyring has. It has the rights that docs/howto/ceph.md gives it.
	User = "vcn"

	configText = `[global]
fsid = %[1]s
mon host = v2:%[2]s
public addr = %[3]s
ms bind msgr1 = false
keyring = %[4]s/admin.keyring
run dir = %[4]s
log file = %[4]s/$name.log
mon cluster log to file = false
admin socket =
osd crush chooseleaf type = 0
osd pool default pg autoscale mode = off
osd pool default pg num = 4
paxos propose interval = 0.02
paxos min wait = 0.01
mgr stats period = 1
mgr tick period = 1
mgr initial modules =
[mgr]
mgr data = %[4]s
mgr module path = %[4]s/no-modules
keyring = %[4]s/mgr.keyring
[mon]
mon tick interval = 1
mon data = %[4]s/mon
mon data avail crit = 1
auth allow insecure global id reclaim = false
[osd]
osd data = %[4]s/osd$id
keyring = %[4]s/osd$id/keyring
bluestore block size = %[5]d
bluestore block create = true
bluestore cache autotune = false
bluestore cache size = 67108864
osd op num shards = 1
osd crush update on start = true
osd class update on start = false
`
)

// Cluster is a Ceph that runs.
type Cluster struct {
	Monitor netip.AddrPort
	Keyring string // of User

	dir     string
	daemons []*exec.Cmd // the monitor, the OSDs, and then the manager or the gateway
}

// Start starts a Ceph at an address of this machine, with its files in dir.
func Start(ctx context.Context, dir string, addr netip.Addr) (c *Cluster, err error) {
	l, err := net.Listen("tcp", netip.AddrPortFrom(addr, 0).String())
	if err != nil {
		return nil, err
	}
	c = &Cluster{Monitor: netip.AddrPortFrom(addr, uint16(l.Addr().(*net.TCPAddr).Port)), Keyring: filepath.Join(dir, "vcn.keyring"), dir: dir}
	fsid := uuid.New().String()
	if err := errors.Join(l.Close(), os.WriteFile(c.path("ceph.conf"), fmt.Appendf(nil, configText, fsid, c.Monitor, addr, dir, osdBytes), 0o600)); err != nil {
		return nil, err
	}
	if err := c.start(ctx, fsid); err != nil {
		c.Stop()
		return nil, fmt.Errorf("start Ceph: %w", err)
	}
	return c, nil
}

func (c *Cluster) path(name string) string { return filepath.Join(c.dir, name) }

// start makes all keys and the OSDs' entries in advance: each call of the program ceph costs half a second.
func (c *Cluster) start(ctx context.Context, fsid string) error {
	all := c.path("admin.keyring")
	steps := [][]string{
		{"ceph-authtool", "--create-keyring", all, "--gen-key", "-n", "mon.", "--cap", "mon", "allow *"},
		{"ceph-authtool", all, "--gen-key", "-n", "client.admin", "--cap", "mon", "allow *", "--cap", "osd", "allow *"},
		{"monmaptool", "--create", "--addv", "a", "[v2:" + c.Monitor.String() + "]", "--fsid", fsid, c.path("monmap")},
	}
	for i := range osds {
		name, keyring := "osd."+strconv.Itoa(i), c.path(fmt.Sprintf("osd%d/keyring", i))
		steps = append(steps, []string{"mkdir", filepath.Dir(keyring)},
			[]string{"ceph-authtool", "--create-keyring", keyring, "--gen-key", "-n", name, "--cap", "mon", "allow profile osd", "--cap", "osd", "allow *"},
			[]string{"ceph-authtool", all, "--import-keyring", keyring})
	}
	for _, step := range append(steps, []string{"ceph-mon", "--mkfs", "-i", "a", "--monmap", c.path("monmap"), "--keyring", all}) {
		if _, err := c.Run(ctx, step[0], step[1:]...); err != nil {
			return err
		}
	}
	if err := c.daemon("ceph-mon", "a"); err != nil {
		return err
	}
	for i := range osds {
		id, osd := strconv.Itoa(i), uuid.New().String()
		_, err1 := c.Run(ctx, "ceph", "osd", "new", osd, id)
		_, err2 := c.Run(ctx, "ceph-osd", "--mkfs", "--no-mon-config", "-i", id, "--osd-uuid", osd)
		if err := errors.Join(err1, err2, c.daemon("ceph-osd", id)); err != nil {
			return err
		}
	}
	_, err := c.Run(ctx, "ceph", "auth", "get-or-create", "client."+User, "mon", "allow *", "osd", "allow *", "-o", c.Keyring)
	return err
}

// StartManager starts the daemon that counts what pools hold. Ceph enforces no quota without it.
// It has no modules, which take long to load.
func (c *Cluster) StartManager(ctx context.Context) error {
	_, err := c.Run(ctx, "ceph", "auth", "get-or-create", "mgr.a", "mon", "allow profile mgr", "osd", "allow *", "-o", c.path("mgr.keyring"))
	return errors.Join(err, os.Mkdir(c.path("no-modules"), 0o700), c.daemon("ceph-mgr", "a"))
}

// Pool makes a pool with three copies and a quota.
func (c *Cluster) Pool(ctx context.Context, name string, quotaBytes int64) error {
	_, err1 := c.Run(ctx, "ceph", "osd", "pool", "create", name, "4")
	_, err2 := c.Run(ctx, "ceph", "osd", "pool", "set-quota", name, "max_bytes", strconv.FormatInt(quotaBytes, 10))
	return errors.Join(err1, err2)
}

// Run runs one of Ceph's programs as the administrator.
func (c *Cluster) Run(ctx context.Context, program string, args ...string) ([]byte, error) {
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "CEPH_CONF="+c.path("ceph.conf")), &said
	out, err := cmd.Output()
	if err != nil {
		return out, fmt.Errorf("%s %v: %w: %s", program, args, err, said.Bytes())
	}
	return out, nil
}

func (c *Cluster) daemon(program, id string, options ...string) error {
	cmd := exec.Command(program, append([]string{"-f", "-i", id, "-c", c.path("ceph.conf")}, options...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	c.daemons = append(c.daemons, cmd)
	return nil
}

// KillOSD ends the first OSD for good.
func (c *Cluster) KillOSD() error { return c.daemons[1].Process.Kill() }

// Stop ends all processes.
func (c *Cluster) Stop() {
	for _, cmd := range c.daemons {
		_ = cmd.Process.Kill() // one may have been killed before
		_ = cmd.Wait()
	}
}
