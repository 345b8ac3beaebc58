package remote

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

// What ssh takes, by its manual, but -i, -l and -o, which are flags of their own.
const (
	sshSwitches = "46AaCfGgKkMNnqsTtVvXxYy"
	sshValues   = "BbcDEeFIJLmOpQRSWw"
)

func SSHCommand(a *app.App) *cobra.Command {
	var user, identity string
	own := passedOn{one: true}
	c := &cobra.Command{
		Use: "ssh CLUSTER [SSH-OPTION...] [-- COMMAND...]", Short: "Log in to a cluster",
		Long: `Logs in to a cluster's frontend by the system's ssh (or the program in VCN_SSH), as
the account of --user or USER@CLUSTER, or else your own or the first. CLUSTER/NODE is a
worker, through the frontend. The host key is the one that the API tells, so ssh
asks nothing, and no known_hosts file is touched. Exits with ssh's exit code.
If the frontend cannot be reached directly, the connection goes through a host.

ssh's own options are passed on: -L, -R, -D, -N, -A, -X, -t, -v, -p, -J, -F and
the others of its manual. They stand before the command.`,
		Example: app.Examples("Log in", "vcnctl ssh mine", "Run a job", "vcnctl ssh mine -- srun -N2 hostname",
			"As somebody else, with another key", "vcnctl ssh mine --user bob -i ~/.ssh/bob",
			"On a worker", "vcnctl ssh mine/compute-0 -- uptime",
			"See a notebook that runs on a worker, at http://localhost:8888", "vcnctl ssh mine -N -L 8888:compute-0:8888"),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || cmd.ArgsLenAtDash() == 0 {
				return app.Usage("vcnctl ssh wants a CLUSTER", "Try: vcnctl ssh --help")
			}
			return nil
		},
		ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return ssh(ctx, a, args[0], user, identity, own, args[1:])
		}),
	}
	c.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		err = app.FlagError(cmd, err)
		var p *api.Problem
		if errors.As(err, &p) {
			p.Next = strings.TrimSpace("Put -- before a command to run there: vcnctl ssh CLUSTER -- COMMAND\n" + p.Next)
		}
		return err
	})
	c.Flags().StringVarP(&user, "user", "l", "", "account to log in to (default: yours, or the specification's first user)")
	c.Flags().StringVarP(&identity, "identity", "i", "", "file of the private key, for ssh -i")
	own.register(a, c, sshSwitches, sshValues)
	return c
}

func ssh(ctx context.Context, a *app.App, to, user, identity string, own passedOn, command []string) error {
	t := parseTarget(to)
	d, err := doorOf(ctx, a, t, user, identity, own)
	if err != nil {
		return err
	}
	program, err := findProgram(a, "VCN_SSH", "ssh")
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
	return runSSH(ctx, a, program, append(append(args, "--", d.address()), command...))
}

// findProgram finds a program of the system, or the one that a variable names.
func findProgram(a *app.App, variable, name string) (string, error) {
	if given := a.Getenv(variable); given != "" {
		name = given
	}
	return exec.LookPath(name)
}

// sshProcess prepares ssh or scp.
func sshProcess(ctx context.Context, a *app.App, program string, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr, cmd.WaitDelay = a.Stderr, 2*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	// These are for the ProxyCommand. Its line is public, and ssh runs it by a shell that may be nologin.
	cmd.Env = append(os.Environ(), "VCN_TOKEN="+givenToken(a))
	if runtime.GOOS != "windows" {
		cmd.Env = append(cmd.Env, "SHELL=/bin/sh")
	}
	return cmd
}

func runSSH(ctx context.Context, a *app.App, program string, args []string) error {
	cmd := sshProcess(ctx, a, program, args)
	cmd.Stdin, cmd.Stdout = a.Stdin, a.Stdout
	err := cmd.Run()
	var exit *exec.ExitError
	if ctx.Err() == nil && errors.As(err, &exit) && exit.ExitCode() >= 0 {
		return &app.SilentExit{Code: exit.ExitCode()}
	}
	if err != nil {
		return fmt.Errorf("run ssh: %w", err)
	}
	return nil
}

// closed says why nobody can log in to a cluster now, and what helps. It is nil if
// somebody may.
func closed(a *app.App, r api.Reservation) error {
	p := &api.Problem{Status: 409, Code: api.CodeConflict, Next: "Wait for it with: vcnctl watch " + r.Name}
	when := ""
	if r.Expected != nil {
		when = "; it is expected to be usable at " + a.ClockTime(*r.Expected)
	}
	front := api.Node{State: "ready"}
	for _, n := range r.Nodes {
		if n.Role == api.RoleFrontend {
			front = n
		}
	}
	switch {
	case r.Files != nil && app.IsOver(r.State):
		p.Detail, p.Next = r.Name+" has ended"+app.Dash(r.Message), "The files stay on their volume. Open it again: vcnctl volume open "+r.Files.Volume
	case r.State == api.StateParked:
		p.Next = "Bring it back with: " + a.ResumeCommand(r) + " --wait"
		fallthrough
	case r.Frontend == nil || r.Frontend.HostKey == "" || r.Frontend.Address == "":
		p.Detail = fmt.Sprintf("%s is %s: there is no frontend to log in to yet%s", r.Name, r.State, when)
		if app.IsOver(r.State) {
			p.Detail, p.Next = fmt.Sprintf("%s is %s: there is no frontend to log in to", r.Name, r.State), ""
		}
	case r.State == api.StateProvisioning && front.State != "ready":
		p.Detail = fmt.Sprintf("%s is provisioning, and its frontend is %s%s", r.Name, wording.NodeState(front), when)
	case front.Stopped:
		p.Detail = fmt.Sprintf("the frontend of %s is stopped%s", r.Name, app.Dash(front.Message))
		p.Next = fmt.Sprintf("Start it with: vcnctl node start %s %s --wait", r.Name, front.Name)
	default:
		if front.State != "ready" {
			a.Note("the frontend of %s is %s%s", r.Name, wording.NodeState(front), app.Printable(app.Dash(strings.TrimSpace(front.Message))))
		}
		return nil
	}
	return p
}

// passedOn holds the options of ssh or scp that stood on the command line, in their order.
type passedOn struct {
	args []string
	file string // of -F, which the way through a frontend needs too
	one  bool   // only one argument may stand before them: what follows is a command
	via  string // of --via
}

// settings returns the options that also hold for the frontend on the way to a worker.
func (p passedOn) settings() []string {
	if p.file == "" {
		return nil
	}
	return []string{"-F", p.file}
}

// passedFlag is one of them as a flag: a letter, with a value or without.
type passedFlag struct {
	letter string
	value  bool
	to     *passedOn
	flags  *pflag.FlagSet
}

func (f passedFlag) String() string { return "" }
func (f passedFlag) Repeatable()    {}
func (f passedFlag) Type() string   { return map[bool]string{true: "string", false: "bool"}[f.value] }

// Set takes the option as it is: what its value means is for ssh to say.
func (f passedFlag) Set(value string) error {
	if before := f.flags.Args(); f.to.one && len(before) > 1 {
		return app.Usage(fmt.Sprintf("-%s stands behind the command %s", f.letter, app.OneLine(before[1])), "")
	}
	if f.letter == "F" {
		f.to.file = value
	}
	f.to.args = append(f.to.args, "-"+f.letter)
	if f.value {
		f.to.args = append(f.to.args, value)
	}
	return nil
}

// register makes flags of the letters, and lets -o take options besides output forms.
// The flags are hidden: the manual of the program describes them.
func (p *passedOn) register(a *app.App, c *cobra.Command, switches, values string) {
	viaFlag(c, &p.via)
	fl := c.Flags()
	for i, letter := range strings.Split(switches+values, "") {
		f := fl.VarPF(passedFlag{letter, i >= len(switches), p, fl}, "option-"+letter, letter, "")
		f.Hidden = true
		if i < len(switches) {
			f.NoOptDefVal = "true"
		}
	}
	fl.VarP(formOrOption{a, p}, "output", "o", "output form: table, json or yaml; or an option for ssh, such as ConnectTimeout=5")
}

// formOrOption is -o where ssh has one too. No option of ssh's reads like an output form.
type formOrOption struct {
	a  *app.App
	to *passedOn
}

func (f formOrOption) String() string { return "" }
func (f formOrOption) Repeatable()    {}
func (f formOrOption) Type() string   { return "string" }

// Set takes an output form, or an option such as Name=value or "Name value".
func (f formOrOption) Set(value string) error {
	switch {
	case value == app.OutputTable || value == app.OutputJSON || value == app.OutputYAML:
		f.a.Flags.Output = value
	case strings.ContainsAny(strings.TrimSpace(value), "= \t"):
		f.to.args = append(f.to.args, "-o", value)
	default:
		return api.FieldError{Field: "--output", Value: value, Want: "table, json or yaml, or an option for ssh such as ConnectTimeout=5"}
	}
	return nil
}
