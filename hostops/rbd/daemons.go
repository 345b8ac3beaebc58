package rbd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// daemonCall matches the arguments of a monitor or an OSD, as Ceph's units and cephadm give them.
var daemonCall = regexp.MustCompile(`^(?:\S*/)?ceph-(mon|osd) (?:.* )?(?:(?:-i|--id)[ =]|(?:-n|--name)[ =](?:mon|osd)\.)(\w[\w.-]*)`)

// Daemons returns the names of the monitors and OSDs that run in this network namespace, such as mon.a and osd.0.
// proc is /proc.
func Daemons(proc fs.FS) (names []string) {
	own, _ := fs.ReadLink(proc, "self/ns/net")
	programs, _ := fs.Glob(proc, "[0-9]*/comm")
	for _, file := range programs {
		// The arguments of a process that waits for a disk may be unreadable for long, and its name is not.
		if program, _ := fs.ReadFile(proc, file); !strings.HasPrefix(string(program), "ceph-") {
			continue
		}
		args, _ := fs.ReadFile(proc, path.Join(path.Dir(file), "cmdline")) // it may have ended
		netns, _ := fs.ReadLink(proc, path.Join(path.Dir(file), "ns/net"))
		if call := daemonCall.FindStringSubmatch(strings.ReplaceAll(string(args), "\x00", " ")); call != nil && netns == own {
			names = append(names, call[1]+"."+call[2])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// WhyNotStop asks Ceph whether it can spare some Daemons at once. It returns "" if so. No answer is a reason, too.
// The error says that this client may not ask about some of them; Ceph can spare the others then.
func (c Client) WhyNotStop(ctx context.Context, daemons []string) (why string, err error) {
	if !c.HasKey() {
		return "", fmt.Errorf("%s lacks the key of client.%s", c.Keyring, c.User)
	}
	for _, kind := range []string{"mon", "osd"} {
		var names, ids []string
		for _, name := range daemons {
			if id, ok := strings.CutPrefix(name, kind+"."); ok {
				names, ids = append(names, name), append(ids, id)
			}
		}
		if len(ids) == 0 {
			continue
		}
		answer := c.run(ctx, nil, nil, "ceph", append([]string{kind, "ok-to-stop"}, ids...)...)
		exit, _ := errors.AsType[*exec.ExitError](answer)
		switch {
		case answer == nil:
		case exit != nil && syscall.Errno(exit.ExitCode()) == syscall.EACCES:
			err = fmt.Errorf("client.%[1]s may not run ceph %[2]s ok-to-stop; allow it with: ceph auth caps client.%[1]s mon 'allow *' osd 'allow *' mgr 'allow r'", c.User, kind)
		case ctx.Err() != nil:
			return fmt.Sprintf("Ceph does not answer whether it can spare %s", strings.Join(names, ", ")), nil
		default:
			return fmt.Sprintf("Ceph cannot spare %s yet: %v", strings.Join(names, ", "), answer), nil
		}
	}
	return "", err
}
