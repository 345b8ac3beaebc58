package remote

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

// target names a node of a cluster as people do: [USER@]CLUSTER[/NODE].
type target struct{ user, cluster, node string }

func parseTarget(text string) target {
	var t target
	if i := strings.LastIndexByte(text, '@'); i >= 0 {
		t.user, text = text[:i], text[i+1:]
	}
	t.cluster, t.node, _ = strings.Cut(text, "/")
	return t
}

// door is the way into one node of a cluster, with the host keys that are right for it.
type door struct {
	r              api.Reservation
	worker         *api.Node // behind the frontend; nil: the frontend itself
	user, identity string
	relay          string // the ProxyCommand for the frontend, if any
	known          string // the known_hosts file, once there is one
}

// withUser adds the account of --user.
func (t target) withUser(user string) (target, error) {
	if t.user != "" && user != "" && t.user != user {
		return t, app.Usage("the account is given twice", "", api.FieldError{Field: "--user", Value: user, Want: "nothing, or " + app.OneLine(t.user) + " as before the @"})
	}
	t.user = cmp.Or(t.user, user)
	return t, nil
}

// doorOf looks for the way in. It is an error if there is none now.
func doorOf(ctx context.Context, a *app.App, t target, user, identity string, own passedOn) (*door, error) {
	t, err := t.withUser(user)
	if err != nil {
		return nil, err
	}
	found, err := findCluster(ctx, a, t.cluster)
	if err != nil {
		return nil, err
	}
	return doorTo(ctx, a, found.Reservation, t, identity, own)
}

// doorTo is doorOf for a cluster that is found.
func doorTo(ctx context.Context, a *app.App, r api.Reservation, t target, identity string, own passedOn) (_ *door, err error) {
	if err := closed(a, r); err != nil {
		return nil, err
	}
	d := &door{r: r, user: t.user, identity: identity}
	if d.user == "" {
		if d.user, err = a.AccountIn(ctx, r); err != nil {
			return nil, err
		}
	}
	toFrontend, login := t.node == "" || t.node == api.FrontendName, own.settings()
	if toFrontend {
		login = own.args
	}
	if d.relay, err = relayFor(ctx, a, cluster{Reservation: r}, own.via, slices.Concat(login, d.account("-l", ""), []string{"--", r.Frontend.Address})...); err != nil || toFrontend {
		return d, err
	}
	i := slices.IndexFunc(r.Nodes, func(n api.Node) bool { return n.Name == t.node })
	switch {
	case i < 0:
		return nil, app.Usage(fmt.Sprintf("%s has no node %s", r.Name, app.OneLine(t.node)), "See its nodes: vcnctl node list "+r.Name)
	case r.Nodes[i].PrivateIP == "" || r.Nodes[i].Stopped:
		return nil, &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("%s of %s is %s", t.node, r.Name, wording.NodeState(r.Nodes[i])),
			Next: "See its nodes: vcnctl node list " + r.Name}
	case r.Nodes[i].HostKey == "":
		return nil, &api.Problem{Status: 500, Code: api.CodeInternal, Detail: "the hosts do not tell the host keys of workers: their version is too old",
			Next: fmt.Sprintf("Go there from the frontend: vcnctl ssh %s -t -- ssh %s", r.Name, t.node)}
	}
	d.worker = &r.Nodes[i]
	return d, nil
}

func hostAlias(r api.Reservation) string { return "vcn-" + r.ID }

// nodeAlias is the name under which a worker's host key is known.
func nodeAlias(r api.Reservation, node string) string { return hostAlias(r) + "-" + node }

// knownLine pins a host key under an alias.
func knownLine(alias, hostKey string) string {
	key := strings.Fields(hostKey)
	return alias + " " + strings.Join(key[:min(2, len(key))], " ") + "\n"
}

// pin writes the known_hosts file into a directory of its own, for the caller to remove.
func (d *door) pin() (dir string, err error) {
	if dir, err = os.MkdirTemp("", "vcn-ssh-"); err != nil {
		return "", fmt.Errorf("make known_hosts: %w", err)
	}
	lines := knownLine(hostAlias(d.r), d.r.Frontend.HostKey)
	if d.worker != nil {
		lines += knownLine(nodeAlias(d.r, d.worker.Name), d.worker.HostKey)
	}
	d.known = filepath.Join(dir, "known_hosts")
	if err := os.WriteFile(d.known, []byte(lines), 0o600); err != nil {
		os.RemoveAll(dir)
		return "", fmt.Errorf("make known_hosts: %w", err)
	}
	return dir, nil
}

func (d *door) address() string {
	if d.worker != nil {
		return d.worker.PrivateIP
	}
	return d.r.Frontend.Address
}

// pinned are the settings that let ssh accept one host key and no other, and ask nothing.
func pinned(alias, known string) []string {
	return []string{
		"UserKnownHostsFile=" + sshQuote(known), "GlobalKnownHostsFile=/dev/null", "HostKeyAlias=" + alias,
		"StrictHostKeyChecking=yes", "CheckHostIP=no", "UpdateHostKeys=no",
	}
}

// patient are the settings by which a login ends five minutes after its frontend has
// gone. A frontend whose disk is away for a while is silent for less.
var patient = []string{"ServerAliveInterval=30", "ServerAliveCountMax=10"}

// options are ssh's and scp's for the way in. Of settings that stand there twice the
// first counts, so the caller's own cannot loosen the pin, and come before the defaults.
func (d *door) options(ssh string, own passedOn) []string {
	alias := hostAlias(d.r)
	if d.worker != nil {
		alias = nodeAlias(d.r, d.worker.Name)
	}
	args := append(asOptions(pinned(alias, d.known)), own.args...)
	if d.worker != nil {
		args = append(args, "-o", "ProxyCommand="+d.through(ssh, own))
	} else if d.relay != "" {
		args = append(args, "-o", "ProxyCommand="+d.relay)
	}
	return append(args, asOptions(patient)...)
}

// account is who logs in, and with which key. before is what stands before the name.
func (d *door) account(before ...string) (args []string) {
	if d.user != "" {
		before[len(before)-1] += d.user
		args = append(args, before...)
	}
	return append(args, d.key()...)
}

// key returns the options that name the private key.
func (d *door) key() (args []string) {
	if strings.Contains(d.identity, "%") { // -i looks for the path as it is, and then replaces each %
		args = append(args, "-o", "IdentityFile="+sshQuote(d.identity))
	} else if d.identity != "" {
		args = append(args, "-i", d.identity)
	}
	return args
}

// through is the command that connects to a worker by way of the frontend.
func (d *door) through(ssh string, own passedOn) string {
	front := *d
	front.worker = nil
	args := slices.Concat([]string{ssh}, front.options(ssh, passedOn{args: own.settings()}), d.account("-l", ""))
	return proxyCommand(runtime.GOOS, args) + " -W %h:%p -- " + d.r.Frontend.Address
}

func asOptions(settings []string) (args []string) {
	for _, s := range settings {
		args = append(args, "-o", s)
	}
	return args
}

// sshQuote makes one word of a path in ssh's settings, which also replaces % there.
func sshQuote(path string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "%", "%%").Replace(path) + `"`
}
