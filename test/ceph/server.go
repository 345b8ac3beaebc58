package ceph

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

//go:embed standins
var standIns embed.FS

// enterScript gives a shell the name $1, and the directories of Ceph's packages from below $2. It gets the programs
// of the system in $4. Then it runs $3.
const enterScript = `hostname "$1"
for dir in /etc/ceph /var/lib/ceph /var/log/ceph; do mount --bind "$2$dir" $dir; done
mkdir -p /run/ceph
mount --bind "$2/run/ceph" /run/ceph
for path in /etc/alternatives /etc/ld.so.cache /usr; do mount --bind "$4$path" $path; done
exec sh -ec "$3"
`

// Packages are those that a Server needs.
var Packages = []string{"ceph", "ceph-common", "iproute2"}

// Server is a network namespace that has the files of a server on which Ceph's packages are installed. Its daemons
// live until the processes of that namespace are ended.
type Server struct {
	Name, Address, Netns string
	// Shared is a directory that all servers of one Ceph have in common.
	Shared string
	// System is the root of a system with Packages. The server runs its programs.
	System string
}

// Path returns where this machine has a file of the server, such as /etc/ceph/ceph.conf.
func (s Server) Path(path string) string { return filepath.Join(s.Shared, s.Address, path) }

// Install makes the directories of Ceph's packages, and the stand-ins for systemctl, ceph-volume and scp.
func (s Server) Install(ctx context.Context) error {
	var errs []error
	for _, dir := range []string{"/bin", "/etc/ceph", "/run/ceph", "/var/log/ceph", "/var/lib/ceph/bootstrap-osd", "/var/lib/ceph/crash",
		"/var/lib/ceph/mgr", "/var/lib/ceph/mon", "/var/lib/ceph/osd"} {
		errs = append(errs, os.MkdirAll(s.Path(dir), 0o755))
	}
	programs, err := fs.Glob(standIns, "standins/*")
	for _, program := range programs {
		text, err := standIns.ReadFile(program)
		errs = append(errs, err, os.WriteFile(s.Path("/bin/"+filepath.Base(program)), text, 0o755))
	}
	if err := errors.Join(append(errs, err)...); err != nil {
		return err
	}
	_, err = s.Run(ctx, "chown -R ceph: /run/ceph /var/lib/ceph /var/log/ceph")
	return err
}

// Run runs a script as the server's root, up to its first failure. It returns all that the script has printed.
func (s Server) Run(ctx context.Context, script string) (string, error) {
	cmd := exec.CommandContext(ctx, "nsenter", "--net=/run/netns/"+s.Netns, "unshare", "--mount", "--uts", "--propagation", "private",
		"sh", "-ec", enterScript, "sh", s.Name, s.Path("/"), script, s.System)
	cmd.Env = append(os.Environ(), "PATH="+s.Path("/bin")+":"+os.Getenv("PATH"), "SERVERS="+s.Shared)
	cmd.WaitDelay = time.Second // a child of a script that was killed may hold the output open
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("on %s: %w\nscript: %s\noutput: %s", s.Name, err, script, out)
	}
	return string(out), err
}

// Boot starts the daemons that are enabled.
func (s Server) Boot(ctx context.Context) error {
	_, err := s.Run(ctx, "systemctl default")
	return err
}
