package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
)

// What ssh takes, by its manual, but -i, -l and -o, which are flags of their own.
const (
	sshSwitches = "46AaCfGgKkMNnqsTtVvXxYy"
	sshValues   = "BbcDEeFIJLmOpQRSWw"
)

func (a *app) sshCommand() *cobra.Command {
	var user, identity string
	own := passedOn{one: true}
	c := &cobra.Command{
		Use: "ssh CLUSTER [SSH-OPTION...] [-- COMMAND...]", Short: "Log in to a cluster",
		Long: `Logs in to a cluster's frontend by the system's ssh (or the program in VCN_SSH), as
the first user of the specification, --user or USER@CLUSTER. CLUSTER/NODE is a
worker, through the frontend. The host key is the one that the API tells, so ssh
asks nothing, and no known_hosts file is touched. Exits with ssh's exit code.

ssh's own options are passed on: -L, -R, -D, -N, -A, -X, -t, -v, -p, -J, -F and
the others of its manual. They stand before the command.`,
		Example: examples("Log in", "vcnctl ssh mine", "Run a job", "vcnctl ssh mine -- srun -N2 hostname",
			"As somebody else, with another key", "vcnctl ssh mine --user bob -i ~/.ssh/bob",
			"On a worker", "vcnctl ssh mine/compute-0 -- uptime",
			"See a notebook that runs on a worker, at http://localhost:8888", "vcnctl ssh mine -N -L 8888:compute-0:8888"),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || cmd.ArgsLenAtDash() == 0 {
				return usage("vcnctl ssh wants a CLUSTER", "Try: vcnctl ssh --help")
			}
			return nil
		},
		ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			return a.ssh(ctx, args[0], user, identity, own, args[1:])
		}),
	}
	c.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		err = flagError(cmd.CommandPath(), err)
		var p *api.Problem
		if errors.As(err, &p) {
			p.Next = strings.TrimSpace("Put -- before a command to run there: vcnctl ssh CLUSTER -- COMMAND\n" + p.Next)
		}
		return err
	})
	c.Flags().StringVarP(&user, "user", "l", "", "account to log in to (default: the specification's first user)")
	c.Flags().StringVarP(&identity, "identity", "i", "", "file of the private key, for ssh -i")
	own.register(a, c, sshSwitches, sshValues)
	return c
}

func (a *app) ssh(ctx context.Context, to, user, identity string, own passedOn, command []string) error {
	t := parseTarget(to)
	d, err := a.door(ctx, t, user, identity)
	if err != nil {
		return err
	}
	program, err := a.program("VCN_SSH", "ssh")
	if err != nil {
		return &api.Problem{Status: 500, Code: api.CodeInternal, Detail: "there is no ssh on this machine: " + err.Error(),
			Next: fmt.Sprintf("Install it (apt install openssh-client), or log in by other means: %s@%s", d.user, d.r.Frontend.Address)}
	}
	dir, err := d.pin()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	args := append(d.options(program, own), d.account("-l", "")...)
	return a.runSSH(ctx, program, append(append(args, "--", d.address()), command...))
}

// program finds a program of the system, or the one that a variable names.
func (a *app) program(variable, name string) (string, error) {
	if given := a.getenv(variable); given != "" {
		name = given
	}
	return exec.LookPath(name)
}

func (a *app) runSSH(ctx context.Context, program string, args []string) error {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = a.stdin, a.stdout, a.stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 2 * time.Second
	err := cmd.Run()
	var exit *exec.ExitError
	if ctx.Err() == nil && errors.As(err, &exit) && exit.ExitCode() >= 0 {
		return &exitError{exit.ExitCode()}
	}
	if err != nil {
		return fmt.Errorf("run ssh: %w", err)
	}
	return nil
}

// closed says why nobody can log in to a cluster now, and what helps. It is nil if
// somebody may.
func (a *app) closed(r api.Reservation) error {
	p := &api.Problem{Status: 409, Code: api.CodeConflict, Next: "Wait for it with: vcnctl watch " + r.Name}
	when := ""
	if r.Expected != nil {
		when = "; it is expected to be usable at " + a.clockTime(*r.Expected)
	}
	front := api.Node{State: "ready"}
	for _, n := range r.Nodes {
		if n.Role == api.RoleFrontend {
			front = n
		}
	}
	switch {
	case r.State == api.StateParked:
		p.Next = "Bring it back with: vcnctl resume " + r.Name + " --for LENGTH --wait"
		fallthrough
	case r.Frontend == nil || r.Frontend.HostKey == "" || r.Frontend.Address == "":
		p.Detail = fmt.Sprintf("%s is %s: there is no frontend to log in to yet%s", r.Name, r.State, when)
		if over(r.State) {
			p.Detail, p.Next = fmt.Sprintf("%s is %s: there is no frontend to log in to", r.Name, r.State), ""
		}
	case r.State == api.StateProvisioning && front.State != "ready":
		p.Detail = fmt.Sprintf("%s is provisioning, and its frontend is %s%s", r.Name, nodeState(front), when)
	case front.Stopped:
		p.Detail = fmt.Sprintf("the frontend of %s is stopped%s", r.Name, dash(front.Message))
		p.Next = fmt.Sprintf("Start it with: vcnctl node start %s %s --wait", r.Name, front.Name)
	default:
		if front.State != "ready" {
			a.note("the frontend of %s is %s%s", r.Name, nodeState(front), printable(dash(strings.TrimSpace(front.Message))))
		}
		return nil
	}
	return p
}
