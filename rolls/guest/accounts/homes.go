package accounts

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"vcn/rolls/guest/material"
	"vcn/rolls/guest/node"
)

const (
	homesDir = "/home"
	// admittedDir has a file for each account whose home needs no admitOldKey.
	admittedDir = "/var/lib/vcn/admitted/"

	privateKeyFile = "/.ssh/id_ed25519"
	publicKeyFile  = privateKeyFile + ".pub"

	// These bound the work in a home, whose owner may have put anything there.
	homeTimeout     = 5 * time.Second
	keyFileBytesMax = 16 << 20
)

// MakeHomes gives each account a home with its key between the nodes, and returns the first failure. Existing
// homes stay as they are.
func MakeHomes(n node.Node) error { return (&homeMaker{node: n}).makeAll() }

// MakeFirstHomes is MakeHomes for the first boot. It also completes homes into which other rolls have put files.
func MakeFirstHomes(n node.Node) error { return (&homeMaker{node: n, firstBoot: true}).makeAll() }

type homeMaker struct {
	node      node.Node
	firstBoot bool
	onVolume  bool // the homes may be from an earlier cluster
	template  func() (*homeTemplate, error)
	lastMark  string // a file in admittedDir
}

func (m *homeMaker) makeAll() (firstFailure error) {
	if now := time.Now(); os.Chtimes(m.node.Path(homesDir), now, now) != nil {
		return nil // it is read-only until its volume is there
	}
	m.onVolume = m.node.Exists(homesDir + "/.vcn")
	m.template = sync.OnceValues(func() (*homeTemplate, error) { return loadTemplate(m.node) })
	accounts, _ := m.node.Accounts()
	for _, a := range accounts {
		if err := m.prepareHome(a); err != nil {
			err = fmt.Errorf("%s: %s", a.Name, node.Reason(err))
			fmt.Fprintln(os.Stderr, err)
			firstFailure = cmp.Or(firstFailure, err)
		}
	}
	if m.node.Exists(material.Dir) { // other clusters do without the service
		_ = runProgram("systemctl", "start", "--no-block", "vcn-material.service") // it says why, and the homes work
	}
	return firstFailure
}

// prepareHome fails only for a new home. Otherwise one person could keep the node from becoming ready.
func (m *homeMaker) prepareHome(a node.Account) error {
	switch home := homesDir + "/" + a.Name; {
	case !m.node.Exists(home):
		if err := m.createHome(m.node.Path(home), a); err != nil {
			return err
		}
	case m.firstBoot && !m.node.Exists(home+privateKeyFile):
		if err := m.completeHome(m.node.Path(home), a); err != nil {
			fmt.Printf("the home of %s could not be completed: %v\n", a.Name, err)
		}
	case m.onVolume && !m.node.Exists(admittedDir+a.Name):
		if err := runAsOwner(m.node.Path(home), admitOldKey); err != nil {
			fmt.Printf("the key in the home of %s could not be let in: %v\n", a.Name, err)
		}
	default:
		return nil
	}
	if m.onVolume {
		m.markAdmitted(a.Name)
	}
	return nil
}

// markAdmitted spares the next run a look at a home, if it can. A link is cheaper than a file.
func (m *homeMaker) markAdmitted(name string) {
	mark := admittedDir + name
	if m.lastMark == "" || os.Link(m.node.Path(m.lastMark), m.node.Path(mark)) != nil {
		_ = m.node.Write(mark, "", 0)
		m.lastMark = mark
	}
}

func (m *homeMaker) filesOf(name string) ([]homeFile, error) {
	template, err := m.template()
	if err != nil {
		return nil, err
	}
	return template.filesOf(name)
}

// createHome makes a home under another name, so that an interruption leaves no half of one. It works as root,
// for whom a full disk keeps some room.
func (m *homeMaker) createHome(home string, a node.Account) error {
	files, err := m.filesOf(a.Name)
	if err != nil {
		return err
	}
	next := m.node.Path(homesDir + "/.vcn-new-" + a.Name)
	if err = os.Mkdir(next, 0o700); errors.Is(err, fs.ErrExist) {
		err = cmp.Or(os.RemoveAll(next), os.Mkdir(next, 0o700))
	}
	if err != nil {
		return err
	}
	for _, file := range files {
		if err := cmp.Or(file.create(next), giveTo(a, next+file.path)); err != nil {
			return err
		}
	}
	if err := giveTo(a, next); err != nil {
		return err
	}
	return syscall.Rename(next, home)
}

var isRoot = os.Geteuid() == 0

func giveTo(a node.Account, path string) error {
	if !isRoot {
		return nil
	}
	return os.Lchown(path, a.UID, a.UID)
}

// completeHome adds what a home lacks. The directories that a seed has made for it belong to root.
func (m *homeMaker) completeHome(home string, a node.Account) error {
	for _, dir := range []string{home + "/.ssh", home} {
		if isOwnDirectory(home) && isOwnDirectory(dir) {
			if err := cmp.Or(os.Chmod(dir, 0o700), giveTo(a, dir)); err != nil {
				return err
			}
		}
	}
	files, err := m.filesOf(a.Name)
	if err != nil {
		return err
	}
	return runAsOwner(home, func(home string) error {
		for _, file := range files {
			if err := file.create(home); err != nil && !errors.Is(err, fs.ErrExist) {
				return err
			}
		}
		return nil
	})
}

func isOwnDirectory(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir() && int(node.Stat(info).Uid) == os.Geteuid()
}

// runAsOwner calls f with the rights of a home's owner.
func runAsOwner(home string, f func(home string) error) error {
	info, err := os.Stat(home)
	if err != nil {
		return err
	}
	owner, done := node.Stat(info), make(chan error, 1)
	go func() { done <- node.RunAs(int(owner.Uid), int(owner.Gid), func() error { return f(home) }) }()
	select {
	case err := <-done:
		return err
	case <-time.After(homeTimeout):
		return errors.New("its files do not answer")
	}
}

// admitOldKey authorizes the key that a home has from an earlier cluster. ssh between the nodes uses it.
func admitOldKey(home string) error {
	authorized := home + "/.ssh/authorized_keys"
	key := readKeyFile(home + publicKeyFile)
	if key == "" || strings.Contains(readKeyFile(authorized), key) {
		return nil
	}
	f, err := os.OpenFile(authorized, os.O_WRONLY|os.O_CREATE|os.O_APPEND|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString("\n" + key)
	return cmp.Or(err, f.Close())
}

// readKeyFile returns the start of a file, or "" if it cannot be read. Pipes and devices count as empty.
func readKeyFile(path string) string {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	content, _ := io.ReadAll(io.LimitReader(f, min(info.Size(), keyFileBytesMax)))
	return string(content)
}
