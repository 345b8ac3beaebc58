package upkeep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"vcn/rolls/guest/inventory"
	"vcn/rolls/guest/node"
)

const (
	runDir  = "/run/vcn-update"
	runLock = runDir + "/run.lock"
	// changeLock is held while packages or services change. The script handover waits for it.
	changeLock = runDir + "/change.lock"
	// handoverState exists from before a handover takes changeLock until it is called off.
	handoverState = "/run/vcn-handover/state"
	// askedFile is where policy-rc.d notes the services that packages wanted to restart.
	askedFile = runDir + "/asked"
	pinsFile  = runDir + "/preferences"
	// downloadDir is apart from apt's own, which may have files of the owner.
	downloadDir = "/var/cache/vcn-update"

	// spareBytes stay free. They also cover Debian's package lists and apt's index of them.
	spareBytes = 200 << 20
	// stepTimeMax bounds each program but dpkg.
	stepTimeMax = time.Hour
)

// dpkgOptions keep configuration files that the owner or a roll has edited.
var dpkgOptions = []string{"--force-confdef", "--force-confold"}

// updater is one run of Update.
type updater struct {
	ctx  context.Context
	node node.Node
}

// Update installs the updates that the node's package sources have, and restarts services. It does as much as
// it can: one source that is away, or one broken package, holds up nothing else.
func Update(ctx context.Context, n node.Node) error {
	lock, err := n.Lock(runLock, 0)
	if err != nil {
		return err
	}
	defer lock.Close()
	u := updater{ctx, n}
	_ = u.finishInterrupted() // apt needs this first, and may bring what it lacks
	return errors.Join(u.upgrade(), u.finishInterrupted(), u.change(u.restartServices))
}

// finishInterrupted configures the packages that dpkg had unpacked when it was cut off. That needs no mirror.
func (u updater) finishInterrupted() error {
	installed, err := u.installed()
	if err != nil {
		return err
	}
	hasJournal := len(u.node.Names("/var/lib/dpkg/updates")) > 0
	if !hasJournal && !slices.ContainsFunc(installed, func(p installedPackage) bool { return !p.configured }) {
		return nil
	}
	return u.install(slices.Concat([]string{"dpkg"}, dpkgOptions, []string{"--configure", "--pending"}))
}

func (u updater) upgrade() error {
	if err := u.checkRoom(0); err != nil {
		return err
	}
	_, sourcesErr := u.output("apt-get", "-qq", "--error-on=any", "update")
	chosen, err := u.choose()
	if err == nil && len(chosen) > 0 {
		err = u.downloadAndInstall(chosen)
	}
	return errors.Join(sourcesErr, err)
}

func (u updater) downloadAndInstall(chosen []upgrade) error {
	need, err := u.bytesNeeded(chosen)
	if err != nil {
		return err
	}
	if err := u.checkRoom(need); err != nil {
		return err
	}
	if err := os.MkdirAll(u.node.Path(downloadDir+"/partial"), 0o755); err != nil {
		return err
	}
	if _, err := u.output(u.aptUpgrade("--download-only")...); err != nil {
		return err
	}
	if err := u.checkRoom(need); err != nil { // a download can take long
		return errors.Join(err, os.RemoveAll(u.node.Path(downloadDir)))
	}
	if err := u.install(u.aptUpgrade("--no-download")); err != nil {
		return err
	}
	for _, p := range chosen {
		fmt.Println("installed", p.name, p.to)
	}
	return os.RemoveAll(u.node.Path(downloadDir))
}

// aptUpgrade returns the command line of an upgrade that may add packages, and removes none.
func (u updater) aptUpgrade(mode string) []string {
	args := []string{"apt-get", "-q", "--yes", "--with-new-pkgs", "--no-remove", "--fix-broken", mode, "-o", "Dpkg::Use-Pty=0",
		"-o", "Dir::Etc::preferences=" + u.node.Path(pinsFile), "-o", "Dir::Cache::archives=" + u.node.Path(downloadDir)}
	for _, option := range dpkgOptions {
		args = append(args, "-o", "DPkg::Options::="+option)
	}
	return append(args, "upgrade")
}

// checkRoom fails unless so many bytes can be written without taking the last room from people and services.
func (u updater) checkRoom(need int64) error {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(u.node.Path("/"), &stat); err != nil {
		return err
	}
	if free := int64(stat.Bavail) * stat.Frsize; free < need+spareBytes {
		return fmt.Errorf("the disk has %d MiB free, and updates need %d MiB", free>>20, (need+spareBytes)>>20)
	}
	return nil
}

// change runs f, unless the node powers off or hands over to its next disk.
func (u updater) change(f func() error) error {
	lock, err := u.node.Lock(changeLock, time.Minute)
	if err != nil {
		return err
	}
	defer lock.Close()
	if u.node.Exists(handoverState) {
		return errors.New("the frontend is getting a new disk")
	}
	if err := u.ctx.Err(); err != nil {
		return err
	}
	return f()
}

// install runs a command that changes packages, and lets nothing interrupt it. What it writes does not count as the owner's.
func (u updater) install(args []string) error {
	return u.change(func() error {
		cmd := u.command(context.WithoutCancel(u.ctx), args)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := inventory.Adopt(u.node, cmd.Run); err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		return nil
	})
}

// output runs a command that can be interrupted without harm.
func (u updater) output(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(u.ctx, stepTimeMax)
	defer cancel()
	cmd := u.command(ctx, args)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return string(out), err
}

func (u updater) command(ctx context.Context, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive", "UCF_FORCE_CONFFOLD=1",
		"APT_LISTCHANGES_FRONTEND=none", "NEEDRESTART_SUSPEND=1", "VCN_RESTARTS="+u.node.Path(askedFile))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C must not reach dpkg
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}
