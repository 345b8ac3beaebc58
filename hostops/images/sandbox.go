package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"vcn/internal/pause"
	"vcn/internal/vitals"
)

const (
	// jobMemory is what one compiler may need. nproc counts no more processors than the limit has room for.
	jobMemory         = 512 << 20
	sandboxRetryEvery = time.Minute
)

// bubblewrapScript defines the function confine, which takes arguments of bwrap and does not return.
// The step has the other namespaces already, and the filter of system calls as descriptor 3.
//
// bwrap binds without devices and set-uid, so MKNOD makes only files that cannot be opened. The
// host's root is not mounted, so SYS_CHROOT leads nowhere. All of /proc is read-only, because
// bwrap itself leaves /proc/sys writable for root. So is bwrap's own file, which /proc/self/exe may name.
const bubblewrapScript = `proc='--proc /proc --remount-ro /proc'
programs='--ro-bind /usr /usr --ro-bind /bin /bin --ro-bind /sbin /sbin --ro-bind /lib /lib --ro-bind-try /lib64 /lib64'
confine() {
	bwrap=$(command -v bwrap)
	mount --bind -o ro "$bwrap" "$bwrap"
	exec "$bwrap" --unshare-pid --as-pid-1 --seccomp 3 --cap-drop ALL \
		--cap-add CAP_CHOWN --cap-add CAP_DAC_OVERRIDE --cap-add CAP_FOWNER --cap-add CAP_FSETID --cap-add CAP_SETFCAP \
		--cap-add CAP_SETUID --cap-add CAP_SETGID --cap-add CAP_KILL --cap-add CAP_SYS_CHROOT --cap-add CAP_MKNOD "$@"
}
`

// trialScript succeeds if bubblewrap works on this machine.
const trialScript = "set -eu\nmount --make-rprivate /\n" + bubblewrapScript + "confine $programs $proc -- /bin/true\n"

// sandbox confines the steps of one build.
type sandbox struct {
	memory *cgroup // nil without a limit
}

// run runs a step within the limit on memory.
func (x sandbox) run(ctx context.Context, s step) ([]byte, error) {
	if x.memory == nil {
		return s.run(ctx)
	}
	s.script = joinScript + s.script
	s.env = append(s.env, "CGROUP="+x.memory.dir, "JOBS_MAX="+strconv.FormatInt(max(1, x.memory.limit/jobMemory), 10))
	out, err := s.run(ctx)
	// A script may ignore that one of its programs was killed, and leave half of its work undone.
	if ctx.Err() == nil && x.memory.hasKilled() {
		return nil, fmt.Errorf("%w: %s: out of memory, and a build may use %d MiB: name fewer packages, or have an operator raise images.buildMemory in vcnd.yaml",
			ErrBuild, s.name, x.memory.limit>>20)
	}
	return out, err
}

// runBubblewrap runs a step whose script calls confine.
func (x sandbox) runBubblewrap(ctx context.Context, s step) ([]byte, error) {
	filter, err := openSyscallFilter()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	defer filter.Close()
	s.files = []*os.File{filter}
	if s.stdin == nil {
		s.stdin = strings.NewReader("") // or else it is the host's /dev/null
	}
	return x.run(ctx, s)
}

// tryBubblewrap returns why this machine cannot run steps in bubblewrap, or nil.
func tryBubblewrap(ctx context.Context) error {
	if _, err := exec.LookPath("bwrap"); err != nil {
		return errors.New("bwrap is not installed")
	}
	_, err := sandbox{}.runBubblewrap(ctx, step{name: "try bwrap", script: trialScript})
	return err
}

// openSandbox returns a sandbox, and records what it lacks. Without bubblewrap it returns ErrNoSandbox.
// The caller has dir to itself until it has closed the sandbox.
func (s *Store) openSandbox(ctx context.Context, dir string) (sandbox, error) {
	noBubblewrap := tryBubblewrap(ctx)
	if err := ctx.Err(); err != nil {
		return sandbox{}, err
	}
	memory, noLimit := newCgroup(dir, s.cfg.BuildMemoryBytes)
	faults := vitals.Sandbox{NoBubblewrap: lastLine(noBubblewrap), NoMemoryLimit: lastLine(noLimit)}
	if faults != s.SandboxFaults() && faults != (vitals.Sandbox{}) {
		s.log.Warn("the sandbox of builds is incomplete", "bubblewrap", noBubblewrap, "memory_limit", noLimit)
	}
	s.sandboxFaults.Store(&faults)
	box := sandbox{memory: memory}
	if noBubblewrap != nil {
		return sandbox{}, errors.Join(noSandbox(faults), box.close())
	}
	return box, nil
}

func noSandbox(faults vitals.Sandbox) error {
	return fmt.Errorf("%w: %s", ErrNoSandbox, faults.NoBubblewrap)
}

// CheckSandbox returns ErrNoSandbox if bubblewrap failed when it was last tried.
func (s *Store) CheckSandbox() error {
	if faults := s.SandboxFaults(); faults.NoBubblewrap != "" {
		return noSandbox(faults)
	}
	return nil
}

// close removes the sandbox, whose steps have all ended.
func (x sandbox) close() error {
	if x.memory == nil {
		return nil
	}
	return x.memory.remove()
}

// lastLine returns the end of an error, short enough for gossip. It is empty for nil.
func lastLine(err error) string {
	if err == nil {
		return ""
	}
	text := strings.TrimSpace(err.Error())
	return fmt.Sprintf("%.120s", text[strings.LastIndexByte(text, '\n')+1:])
}

// SandboxFaults returns what the sandbox of builds lacked when it was last opened.
func (s *Store) SandboxFaults() vitals.Sandbox {
	if faults := s.sandboxFaults.Load(); faults != nil {
		return *faults
	}
	return vitals.Sandbox{}
}

// watchSandbox tries the sandbox at once, and again while it has faults, until ctx ends.
func (s *Store) watchSandbox(ctx context.Context) {
	for first := true; ctx.Err() == nil; first = false {
		if first || s.SandboxFaults() != (vitals.Sandbox{}) {
			box, _ := s.openSandbox(ctx, s.cfg.Dir) // SandboxFaults has the reason of a failure
			if err := box.close(); err != nil {
				s.log.Warn("cannot remove the trial of the sandbox", "err", err)
			}
		}
		pause.For(ctx, sandboxRetryEvery)
	}
}

// confine gives the build its sandbox, and says if that has no limit on memory. The caller has locked the cache.
func (b *builder) confine(ctx context.Context) (err error) {
	if b.sandbox, err = b.store.openSandbox(ctx, b.store.cfg.CacheDir); err != nil {
		return err
	}
	if b.sandbox.memory == nil {
		b.say("building without a limit on memory: %s", b.store.SandboxFaults().NoMemoryLimit)
	}
	return nil
}
