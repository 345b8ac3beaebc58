package rbd

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"vcn/hostops"
)

const (
	volumePrefix = hostops.Mark + ".v."
	imagePrefix  = hostops.Mark + ".i."
	partPrefix   = hostops.Mark + ".p." // of half-made images
)

// Client is how a host reaches a pool.
type Client struct {
	Monitors []netip.AddrPort
	Pool     string
	User     string  // without "client."
	Keyring  string  // path
	KeyType  KeyType // of the keys of disks; empty for AES. Hosts without Keyring need it too

	key []byte // of a disk, in place of Keyring
}

// HasKey reports whether this host has the administrator's key, which a Store needs.
func (c Client) HasKey() bool {
	keyring, err := os.ReadFile(c.Keyring)
	return err == nil && bytes.Contains(keyring, []byte("client."+c.User))
}

// Disk says how a hypervisor opens a volume.
func (c Client) Disk(volume string, generation uint64, _, secret string) hostops.Disk {
	user, key := c.credentials(volume, generation, secret)
	return hostops.Disk{RBD: &hostops.RBDDisk{Monitors: c.Monitors, Pool: c.Pool, Image: volumePrefix + volume, User: user, Key: key}}
}

// userPrefix tells the keys of this pool from those of another installation in the same Ceph. libvirt takes no dot in a user's name.
func (c Client) userPrefix() string { return hostops.Mark + "_" + c.Pool + "_" }

// barred returns the addresses of which all clients are on the blocklist.
func (c Client) barred(ctx context.Context) (out []netip.Addr, err error) {
	var entries []struct{ Addr string }
	if err := c.read(ctx, &entries, "ceph", "osd", "blocklist", "ls"); err != nil {
		return nil, err
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Addr, ":0/0") {
			out = append(out, clientAddr(e.Addr))
		}
	}
	return out, nil
}

// clientAddr returns the address in the name of a client, such as 10.0.0.1:0/123.
func clientAddr(client string) netip.Addr {
	at, _, _ := strings.Cut(client, "/")
	addr, _ := netip.ParseAddrPort(at)
	return addr.Addr().Unmap()
}

// monitorList returns the value of Ceph's option mon_host.
func (c Client) monitorList() string {
	monitors := make([]string, len(c.Monitors))
	for i, m := range c.Monitors {
		monitors[i] = m.String()
	}
	return strings.Join(monitors, ",")
}

// run runs one of Ceph's programs. Their exit status is the number of the error.
func (c Client) run(ctx context.Context, stdin io.Reader, stdout io.Writer, program string, args ...string) error {
	options := []string{"--conf", "/dev/null", "--mon-host", c.monitorList(), "--id", c.User, "--keyring", c.Keyring, "--client-mount-timeout", "20"}
	if program != "ceph" {
		options = append(options, "--pool", c.Pool)
	}
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, program, append(options, args...)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, &said
	if c.key != nil { // all users of the host can read the arguments
		cmd.Env = append(os.Environ(), "CEPH_ARGS=--key="+base64.StdEncoding.EncodeToString(c.key))
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a leader that is gone changes nothing
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && ctx.Err() == nil {
		switch syscall.Errno(exit.ExitCode()) {
		case syscall.ENOENT:
			err = hostops.ErrNotFound
		case syscall.EBUSY:
			err = hostops.ErrBusy
		case syscall.ENOSPC, syscall.EDQUOT:
			err = hostops.ErrNoSpace
		}
	} else if ctx.Err() != nil {
		err = ctx.Err()
	}
	if err != nil {
		text := strings.TrimSpace(said.String())
		return fmt.Errorf("%s %s: %w: %.300s", program, strings.Join(args[:min(len(args), 2)], " "), err, text[strings.LastIndexByte(text, '\n')+1:])
	}
	return nil
}

// read runs a program that answers in JSON. It reads the first value.
func (c Client) read(ctx context.Context, into any, program string, args ...string) error {
	var out bytes.Buffer
	if err := c.run(ctx, nil, &out, program, append(args, "--format", "json")...); err != nil {
		return err
	}
	if err := json.NewDecoder(&out).Decode(into); err != nil {
		return fmt.Errorf("read the answer of %s %s: %w", program, args[0], err)
	}
	return nil
}
