package images

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"vcn/hostops/facts"
	"vcn/internal/shellquote"
	"vcn/internal/tame"
	"vcn/rolls"
	"vcn/rolls/guestapi"
)

// What a project's roll does to an image, its root file system sees in a machine that is made for
// this alone: the host carries the roll's files there unopened, and never looks at the disk again.

const (
	guestMemory  = "512M"
	guestTimeMax = 20 * time.Minute
	guestWord    = "vcn-build: "
	guestBegins  = "vcn-build begins" // what the machine has said before is of its boot
)

// guestRun is the first process of that machine. It goes on as guestWork, from a copy in memory: the disk
// cannot become read-only as long as a file is open that was removed.
const guestRun = `#!/bin/sh
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 \
	DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1
exec </dev/null >/dev/ttyS0 2>&1
mount -t tmpfs -o mode=0755 tmpfs /run
mount -t tmpfs -o mode=1777 tmpfs /tmp
mkdir -p /dev/pts /dev/shm /run/lock /run/vcn
mount -t devpts devpts /dev/pts
mount -t tmpfs -o mode=1777 tmpfs /dev/shm
hostname localhost
cp -r /var/lib/vcn/build /run/vcn/build
exec /run/vcn/build/work
`

const guestWork = `#!/bin/sh
rm -rf /var/lib/vcn/build
echo "` + guestBegins + `"
sh -eu /run/vcn/build/steps
status=$?
kill -9 -1
rm -rf /var/cache/ldconfig /root/.bash_history /var/lib/systemd/random-seed
: >/etc/machine-id
sync
mount -o remount,ro / || status="the disk is still written to"
echo "` + guestWord + `$status"
SYSTEMD_OFFLINE=0 systemctl -ff poweroff
`

// guestStep applies one roll: $1 is its number, $2 its name and version, $3 the appliance, $4 the system.
const guestStep = `apply() {
	cd /
	[ ! -e "/run/vcn/build/$1.files" ] || tar -x -p -C / --keep-directory-symlink -f "/run/vcn/build/$1.files"
	rm -rf /run/vcn/roll && mkdir /run/vcn/roll && cd /run/vcn/roll && tar -x -p -f "/run/vcn/build/$1.roll"
	export VCN_ROLL="$2" VCN_APPLIANCE="$3" VCN_OS="$4"
}
`

// projectRolls are the recipe's rolls of a project.
func (b *builder) projectRolls() []*rolls.Roll {
	var out []*rolls.Roll
	for _, r := range b.recipe.Rolls {
		if r.Project != "" {
			out = append(out, r)
		}
	}
	return out
}

// packGuestRolls puts the rolls of a project into the tree, as archives that nobody here opens.
func (b *builder) packGuestRolls(ctx context.Context) error {
	list := b.projectRolls()
	if len(list) == 0 {
		return nil
	}
	files := map[string][]byte{"run": []byte(guestRun), "work": []byte(guestWork)}
	var steps strings.Builder
	steps.WriteString(guestStep)
	for i, r := range list {
		var err error
		if files[fmt.Sprintf("%d.roll", i)], err = rollTar(r); err != nil {
			return err
		}
		own := b.filesOf(r)
		if len(own) > 0 {
			if files[fmt.Sprintf("%d.files", i)], err = filesTar(own); err != nil {
				return err
			}
		}
		fmt.Fprintf(&steps, "apply %d %s %s %s\n", i, shellquote.Quote(r.ID()), shellquote.Quote(b.recipe.Appliance), b.recipe.System)
		for _, s := range b.recipe.Scripts() {
			if s.Roll == r {
				fmt.Fprintf(&steps, "printf '%%s\\n' %s\n", shellquote.Quote(scriptHeading(s)))
				fmt.Fprintf(&steps, "./%s </dev/null || { s=$?; echo %s; exit $s; }\n", shellquote.Quote(s.Name), shellquote.Quote("roll "+r.ID()+": script "+s.Name+" failed"))
			}
		}
		for _, u := range b.units(r) {
			steps.WriteString(strings.Join(u, " ") + "\n")
		}
	}
	if b.takesInventory() {
		steps.WriteString(guestapi.Inventory.Path() + " record\n")
	}
	files["steps"] = []byte(steps.String())
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for name, content := range files {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o700, Typeflag: tar.TypeReg, ModTime: fileTime, Size: int64(len(content))}); err != nil {
			return fmt.Errorf("pack %s: %w", name, err)
		}
		if _, err := w.Write(content); err != nil {
			return fmt.Errorf("pack %s: %w", name, err)
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	const unpack = `mkdir -p "$ROOT/var/lib/vcn/build"; tar -x -p -C "$ROOT/var/lib/vcn/build" -f -`
	_, err := b.tree.merged(ctx, step{name: "pack the project's rolls", script: unpack, stdin: &buf})
	return err
}

// guestScript runs the machine without any network, as a user who owns nothing. It has the files
// open already. Emulated programs start sooner without random addresses, which protect nobody in
// there: only the project's own scripts run, as root.
const guestScript = `exec 3<>"$OUT/root.img" 6<"$OUT/root.img" 4<"$OUT/kernel" 5<"$OUT/initrd"
if [ "$ACCEL" = kvm ]; then cpu=host groups="--groups kvm"; else cpu=$EMULATED_CPU groups=--clear-groups; fi
exec setpriv --reuid nobody --regid nogroup $groups --no-new-privs --bounding-set -all \
	qemu-system-x86_64 -nodefaults -no-user-config -display none -nic none -no-reboot \
	-machine "pc,accel=$ACCEL" -cpu "$cpu" -m ` + guestMemory + ` -smp 1 -serial stdio \
	-sandbox on,obsolete=deny,elevateprivileges=deny,spawn=deny,resourcecontrol=deny \
	-add-fd fd=3,set=1 -add-fd fd=6,set=1 -drive file=/dev/fdset/1,format=raw,if=virtio,cache=unsafe,discard=unmap \
	-kernel /proc/self/fd/4 -initrd /proc/self/fd/5 \
	-append "console=ttyS0 panic=-1 quiet norandmaps cryptomgr.notests net.ifnames=0 vcn.seed=none vcn.init=/var/lib/vcn/build/run"
`

// guestRolls applies the rolls of a project to the finished disk, in a machine.
func (b *builder) guestRolls(ctx context.Context) error {
	list := b.projectRolls()
	if len(list) == 0 {
		return nil
	}
	names := make([]string, len(list))
	for i, r := range list {
		names[i] = r.ID()
	}
	what := "apply " + strings.Join(names, ", ")
	b.say("a virtual machine applies %s", strings.Join(names, ", "))
	limited, cancel := context.WithTimeout(ctx, guestTimeMax)
	defer cancel()
	accel := b.store.cfg.Accel
	if accel != facts.KVM {
		accel = facts.TCG
	}
	var console tailBuffer
	_, err := b.sandbox.run(limited, step{name: what, script: guestScript, echo: &console, env: []string{"OUT=" + b.out, "ACCEL=" + accel, "EMULATED_CPU=" + facts.EmulatedCPU()}})
	out := strings.ReplaceAll(console.all(), "\r\n", "\n")
	if _, after, ok := strings.Cut(out, guestBegins+"\n"); ok {
		out = after
	}
	if at := strings.LastIndex(out, guestWord); at >= 0 {
		fmt.Fprint(b.said, "\n", out[:at])
	} else {
		fmt.Fprint(b.said, "\n", out)
	}
	switch {
	case ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: %s: it has not ended after %v", ErrBuild, what, guestTimeMax)
	case err != nil:
		return err
	}
	return guestError(what, out)
}

// scriptFailed is the line with which the machine ends after a script has failed.
var scriptFailed = regexp.MustCompile(`\n(roll \S+: script .* failed)$`)

// guestError returns the failure that the output of the machine tells of, or nil.
func guestError(what, said string) error {
	status := "its machine stopped"
	if at := strings.LastIndex(said, guestWord); at >= 0 {
		line, _, _ := strings.Cut(said[at+len(guestWord):], "\n")
		said, status = said[:at], strings.TrimSpace(line)
	}
	if status == "0" {
		return nil
	}
	var tail tailBuffer
	_, _ = tail.Write([]byte(said)) // never fails
	output := "\n" + tail.String()
	if m := scriptFailed.FindStringSubmatch(output); m != nil {
		what, output = m[1], strings.TrimSuffix(output, m[0])
	}
	code, err := strconv.Atoi(status)
	if err == nil {
		status = "exit status " + status
	}
	return ofRecipe(fmt.Errorf("%w: %s", ErrBuild, new(tame.Filter).Text(what+": "+status+output)), code)
}
