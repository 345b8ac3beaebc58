package testbed

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
)

// cheapKex is the option of ssh that halves the time of a login to an emulated node. The default exchange
// of keys takes more than a second there.
const cheapKex = "-oKexAlgorithms=curve25519-sha256"

// DirectSSH is the variable that keeps logins from going through a host, which would hide a public address
// that does not work. The flag --via overrides it.
const DirectSSH = "VCN_SSH_VIA=direct"

// Connections lets commands share ssh connections, so that only the first one pays for a login. A nil
// *Connections shares none.
type Connections struct {
	dir   string       // of the sockets on this machine
	round atomic.Int64 // counts the calls of HangUp
}

// NewConnections returns connections that the caller has to close.
func NewConnections() (*Connections, error) {
	dir, err := os.MkdirTemp("", "vcnssh") // sockets have short paths
	if err != nil {
		return nil, fmt.Errorf("make a directory for ssh: %w", err)
	}
	return &Connections{dir: dir}, nil
}

// FromHere returns the options of an ssh on this machine.
func (c *Connections) FromHere() []string {
	if c == nil {
		return []string{cheapKex}
	}
	return sharing(filepath.Join(c.dir, "%C"))
}

// FromNode returns the options of an ssh on a node.
func (c *Connections) FromNode() []string {
	if c == nil {
		return []string{cheapKex}
	}
	return sharing(fmt.Sprintf("/tmp/ssh-%d-%%h", c.round.Load()))
}

func sharing(socket string) []string {
	return []string{cheapKex, "-oControlMaster=auto", "-oControlPersist=60", "-oControlPath=" + socket}
}

// HangUp has later commands log in anew. A test calls it when a node restarts, because a connection to
// the old one would hang. Commands that run go on.
func (c *Connections) HangUp() error {
	c.round.Add(1)
	sockets, err := filepath.Glob(filepath.Join(c.dir, "*"))
	for _, s := range sockets {
		_ = exec.Command("ssh", "-S", s, "-O", "stop", "any").Run() // it may have ended by itself
		err = errors.Join(err, os.RemoveAll(s))
	}
	return err
}

// Close ends the connections.
func (c *Connections) Close() error { return errors.Join(c.HangUp(), os.RemoveAll(c.dir)) }
