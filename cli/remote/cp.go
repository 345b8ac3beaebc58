package remote

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
	"vcn/internal/lazyregexp"
)

// What scp takes, by its manual, but -i, -o and -S; -r is always on.
const (
	scpSwitches = "346ABCOpqRrsTv"
	scpValues   = "cDFJlPX"
)

func CopyCommand(a *app.App) *cobra.Command {
	var user, identity string
	var own passedOn
	c := &cobra.Command{
		Use: "cp SRC... DST", Short: "Copy files into a cluster, or out of it",
		Long: `Copies files and whole directories to or from a cluster, through the system's ssh.
One side is here. The other is CLUSTER:PATH on the frontend, or CLUSTER/NODE:PATH on a
worker; both take USER@ before them. A PATH without a leading slash is below the
account's home, which all nodes share. A file here that has a colon in its name is
written ./NAME.

Before and after the slot, homes that are a data volume can be copied too. A frontend
alone starts for that, as CLUSTER-open, and ends when it is idle. Outside a course it has
only your account. Any other volume is opened by vcnctl volume open; a PATH without a
leading slash is on that volume then.

Links inside a directory are copied as links. A link that is named as SRC is followed.
As with cp -R, files and directories that exist keep their modes unless you give -p,
a read-only file is not replaced, and sparse files keep their holes. No source overwrites
another of the same name. A copy to this machine writes through no link below DST.
Whatever cannot be copied is named, and the exit code is 1 then; it is 255 if ssh fails.
With exit code 0, the copy is on the disk. docs/howto/files.md has the rules.

A file gets its name only when it is whole. If the connection breaks, the copy goes on
by itself; it gives up after ten minutes without progress. After that, or after Ctrl-C,
the same command goes on for a week: it leaves out the files that have arrived, and a
file of 4 MiB or more continues where it has stopped. A file whose size or time has
changed is copied again. A terminal shows the bytes, the rate and the time left.

The host key is the one that the API tells, so nothing is asked. The options are those
of scp, such as -p, -C, -q, -l and -F. If VCN_SCP names an scp, that program copies
instead: it treats links in its own way, and does not go on after a break.`,
		Example: app.Examples("A directory, to the home", "vcnctl cp project mine:", "Results back to here", "vcnctl cp mine:project/out.csv 'mine:logs/*.txt' .",
			"The log of a worker", "vcnctl cp mine/compute-0:/var/log/dpkg.log .", "As somebody else, with another key", "vcnctl cp -i ~/.ssh/bob data.tar bob@mine:/tmp/"),
		Args: app.MinArgs(2, "one SRC or more, and a DST"),
		RunE: a.Run(func(ctx context.Context, args []string) error { return cp(ctx, a, args, user, identity, own) }),
	}
	c.Flags().StringVar(&user, "user", "", "account in the cluster (default: yours, or the specification's first user)")
	c.Flags().StringVarP(&identity, "identity", "i", "", "file of the private key, for ssh -i")
	own.register(a, c, scpSwitches, scpValues)
	return c
}

// side is an argument of cp: a path here, or one on a node.
type side struct {
	at   *target // nil: here
	path string
}

// clusterPath is [USER@]CLUSTER[/NODE]:PATH. Other texts with a slash before the colon
// are paths here, as scp has it.
var clusterPath = lazyregexp.New(`(?s)^((?:[^@/:]+@)?[A-Za-z0-9][A-Za-z0-9-]*(?:/(?:` + api.FrontendName + `|[a-z][a-z0-9-]*-[0-9]+))?):(.*)$`)

func parseSide(text string) side {
	m := clusterPath.FindStringSubmatch(text)
	if m == nil {
		return side{path: text}
	}
	t := parseTarget(m[1])
	return side{&t, m[2]}
}

func cp(ctx context.Context, a *app.App, args []string, user, identity string, own passedOn) error {
	sides := make([]side, len(args))
	for i, text := range args {
		sides[i] = parseSide(text)
	}
	t, err := oneTarget(args, sides)
	if err != nil {
		return err
	}
	if err := checkHere(sides); err != nil {
		return err
	}
	o, err := readCopyOptions(own)
	if err != nil {
		return err
	}
	if t, err = t.withUser(user); err != nil {
		return err
	}
	r, err := findForCopy(ctx, a, t, sides)
	if err != nil {
		return err
	}
	d, err := doorTo(ctx, a, r, t, identity, o.ssh)
	if err != nil {
		return err
	}
	ssh, err := findSSH(a)
	if err != nil {
		return err
	}
	dir, err := d.pin()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if a.Getenv("VCN_SCP") == "" {
		return copyTrees(ctx, a, ssh, d, sides, o)
	}
	program, err := findProgram(a, "VCN_SCP", "scp")
	if err != nil {
		return app.Usage("the scp in VCN_SCP is not on this machine: "+app.OneLine(err.Error()), "Unset VCN_SCP: vcnctl copies without it")
	}
	run := append([]string{"-r", "-S", ssh}, d.options(ssh, own)...)
	run = append(append(run, d.account("-o", "User=")...), "--")
	for _, s := range sides {
		run = append(run, s.forSCP(d.address()))
	}
	return runSSH(ctx, a, program, run)
}

func findSSH(a *app.App) (string, error) {
	ssh, err := findProgram(a, "VCN_SSH", "ssh")
	if err != nil {
		return "", &api.Problem{Status: 500, Code: api.CodeInternal, Detail: "there is no ssh on this machine: " + err.Error(), Next: "Install it: apt install openssh-client"}
	}
	return ssh, nil
}

// forSCP is the side as scp wants it.
func (s side) forSCP(address string) string {
	switch {
	case s.at == nil:
		return s.path
	case strings.Contains(address, ":"):
		return "[" + address + "]:" + s.path
	}
	return address + ":" + s.path
}

// oneTarget is the node that one side is on. The other side must be here.
func oneTarget(args []string, sides []side) (target, error) {
	last := len(sides) - 1
	to, sources := sides[last], sides[:last]
	from := sources[0]
	for i, s := range sources[1:] {
		if (s.at == nil) != (from.at == nil) || s.at != nil && *s.at != *from.at {
			return target{}, app.Usage("the sources are in different places", "Copy from one place at a time.",
				api.FieldError{Field: "SRC", Value: args[i+1], Want: "one in the same place as " + app.OneLine(args[0])})
		}
	}
	switch {
	case from.at == nil && to.at == nil:
		return target{}, app.Usage("both sides are on this machine", "Name a path in a cluster as CLUSTER:PATH, or as CLUSTER: for the home there")
	case from.at != nil && to.at != nil && from.at.cluster == to.at.cluster:
		return target{}, app.Usage("both sides are in "+from.at.cluster, fmt.Sprintf("Copy there: vcnctl ssh %s -- cp -r FROM TO", from.at.cluster))
	case from.at != nil && to.at != nil:
		return target{}, app.Usage(fmt.Sprintf("both sides are in clusters: %s and %s", from.at.cluster, to.at.cluster),
			"Copy to this machine first, and from here to the other cluster")
	case to.at != nil:
		return *to.at, nil
	}
	return *from.at, nil
}

// checkHere looks whether what is to be copied from here exists, and whether there is
// a place for what comes.
func checkHere(sides []side) error {
	last := len(sides) - 1
	for _, s := range sides[:last] {
		if s.at != nil {
			break
		}
		if _, err := os.Stat(s.path); err != nil {
			return app.Usage("cannot read what is to be copied: "+app.OneLine(err.Error()), "Nothing was copied.",
				api.FieldError{Field: "SRC", Value: s.path, Want: "a file or directory here, or CLUSTER:PATH"})
		}
	}
	if to := sides[last]; to.at == nil {
		st, err := os.Stat(to.path)
		if err != nil {
			_, err = os.Stat(filepath.Dir(filepath.Clean(to.path)))
		} else if last > 1 && !st.IsDir() {
			err = fmt.Errorf("%s is a file", to.path)
		}
		if err != nil {
			return app.Usage("there is no place for the copy: "+app.OneLine(err.Error()), "Nothing was copied.",
				api.FieldError{Field: "DST", Value: to.path, Want: "a directory, or a new name in one, or CLUSTER:PATH"})
		}
	}
	return nil
}
