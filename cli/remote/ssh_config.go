package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
	"vcn/internal/durable"
)

func SSHConfigCommand(a *app.App) *cobra.Command {
	var f sshConfigFlags
	c := &cobra.Command{
		Use: "ssh-config CLUSTER...", Short: "Let ssh, rsync, git and editors find a cluster",
		Long: `Writes the settings with which ssh, scp, sftp, rsync, git and editors reach clusters
by name, with the host keys that the API tells: ssh mine for the frontend, ssh
compute-0.mine for a worker. Without --write they go to stdout, and only the host
keys to a file, since ssh reads them from nowhere else.

--write puts them into a file of the cluster's own in ~/.ssh/vcn, and has
~/.ssh/config include it; nothing else in there changes. Run it again when the
cluster was resumed or has other workers. --remove takes the files away, also those
of clusters that are gone.

The settings of a series lead to the frontend of whichever date or opening runs.
Write them while one does.

Each cluster has a long name too, CLUSTER.PROJECT.CONTEXT. A short name that is in
use already, by another cluster or a host of your own, stays with that.`,
		Example: app.Examples("From now on: ssh mine", "vcnctl ssh-config mine --write", "And then", "rsync -a project/ mine:project/",
			"Take it out again", "vcnctl ssh-config mine --remove", "Into a file of your choice", "vcnctl ssh-config mine >> ~/.ssh/config"),
		Args: app.MinArgs(1, "one CLUSTER or more"), ValidArgsFunction: a.CompleteReservation(),
	}
	fl := c.Flags()
	fl.BoolVar(&f.write, "write", false, "write them to ~/.ssh, for all that use ssh")
	fl.BoolVar(&f.remove, "remove", false, "take them out of ~/.ssh")
	fl.StringVar(&f.user, "user", "", "account to log in to (default: yours, or the specification's first user)")
	fl.StringVarP(&f.identity, "identity", "i", "", "file of the private key")
	viaFlag(c, &f.via)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		switch home := a.Getenv("HOME"); {
		case home == "":
			return app.Usage("nowhere to write to: HOME is not set", "")
		case f.write && f.remove:
			return app.Usage("--write and --remove are given together", "Give one of them")
		case f.remove:
			return removeSSHConfig(a, sshFiles{home}, args)
		default:
			return sshConfig(ctx, a, sshFiles{home}, f, args)
		}
	})
	return c
}

type sshConfigFlags struct {
	write, remove       bool
	user, identity, via string
}

// sshEntry is one cluster in ssh's settings.
type sshEntry struct {
	Cluster string   `json:"cluster"`
	Names   []string `json:"names"` // what ssh calls its frontend: the long name first
	Config  string   `json:"config"`
	File    string   `json:"file,omitempty"`
}

// keyFile returns the absolute path of the private key that --identity names, if it names one.
func keyFile(given string) (string, error) {
	if given == "" {
		return "", nil
	}
	path, err := filepath.Abs(given)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		return "", app.Usage("cannot read the private key: "+app.OneLine(err.Error()), "", api.FieldError{Field: "--identity", Value: given, Want: "the file of a private key"})
	}
	return path, nil
}

func longName(r api.Reservation, place string) string { return r.Name + "." + r.Project + "." + place }

// pin writes the host keys of all nodes of a cluster, and returns their file.
func (s sshFiles) pin(r api.Reservation, place string) (string, error) {
	if err := os.MkdirAll(s.dir(), 0o700); err != nil {
		return "", err
	}
	keys := []byte(knownLine(hostAlias(r), r.Frontend.HostKey))
	for _, n := range r.Nodes {
		if n.Role != api.RoleFrontend && n.HostKey != "" {
			keys = append(keys, knownLine(nodeAlias(r, n.Name), n.HostKey)...)
		}
	}
	known := s.known(longName(r, place))
	return known, durable.WriteFile(known, keys, 0o600)
}

func sshConfig(ctx context.Context, a *app.App, files sshFiles, f sshConfigFlags, refs []string) error {
	var err error
	if f.identity, err = keyFile(f.identity); err != nil {
		return err
	}
	x, err := a.Access(ctx)
	if err != nil {
		return err
	}
	c, err := a.NewClient(x.Hosts, x.CA, x.Token.String())
	if err != nil {
		return err
	}
	defer c.Close()
	var clusters []cluster
	for _, ref := range refs {
		done := a.Patience("the reservation")
		r, err := resolveCluster(ctx, c, ref)
		done()
		if err != nil {
			return err
		}
		if r.Frontend == nil || r.Frontend.Address == "" || r.Frontend.HostKey == "" {
			return closed(a, r.Reservation)
		}
		clusters = append(clusters, r)
	}
	var entries []sshEntry
	for _, found := range clusters {
		r := found.lasting()
		own := f
		if own.user == "" {
			account, err := a.AccountIn(ctx, r)
			if err != nil {
				return err
			}
			own.user = account
		}
		relay, err := relayFor(ctx, a, found, f.via, "--", r.Name)
		if err != nil {
			return err
		}
		noteUnsavedToken(a, relay)
		if relay == "" && found.mayMove() {
			a.Note("the next date of %s may have another address; settings that last need --via host", r.Name)
		}
		e, err := files.entry(r, x.Place(), relay, own)
		if err == nil && f.write {
			e.File = files.config(e.Names[0])
			err = durable.WriteFile(e.File, []byte(e.Config), 0o600)
		}
		if err != nil {
			return fmt.Errorf("write ssh's settings: %w", err)
		}
		entries = append(entries, e)
	}
	if f.write {
		if err := files.include(); err != nil {
			return err
		}
	}
	return a.Print(api.List[sshEntry]{Items: entries}, func() { showEntries(a, entries, clusters) })
}

func showEntries(a *app.App, entries []sshEntry, clusters []cluster) {
	for i, e := range entries {
		if len(e.Names) == 1 {
			a.Note("%s is the name of something else in ~/.ssh; this cluster is %s", e.Cluster, e.Names[0])
		}
		if e.File == "" {
			fmt.Fprint(a.Stdout, e.Config)
			continue
		}
		name := e.Names[len(e.Names)-1]
		fmt.Fprintf(a.Stdout, "Log in: ssh %s\n", name)
		if n := clusters[i].lasting().Nodes; len(n) > 1 {
			fmt.Fprintf(a.Stdout, "A worker: ssh %s.%s\n", n[1].Name, name)
		}
	}
}

// entry makes a cluster's settings, and writes the file of its host keys.
func (s sshFiles) entry(r api.Reservation, place, relay string, f sshConfigFlags) (sshEntry, error) {
	e := sshEntry{Cluster: r.Name, Names: []string{longName(r, place)}}
	known, err := s.pin(r, place)
	if err != nil {
		return e, err
	}
	taken, err := s.taken(r.Name, e.Names[0])
	if err != nil {
		return e, err
	}
	if !taken {
		e.Names = append(e.Names, r.Name)
	}
	var b strings.Builder
	host := func(names []string, address, alias string, more ...string) {
		fmt.Fprintf(&b, "Host %s\n", strings.Join(names, " "))
		settings := append(append([]string{"HostName=" + address}, more...), pinned(alias, known)...)
		if f.user != "" {
			settings = append(settings, "User="+f.user)
		}
		if f.identity != "" {
			settings = append(settings, "IdentityFile="+sshQuote(f.identity))
		}
		for _, line := range append(settings, patient...) {
			fmt.Fprintf(&b, "    %s\n", strings.Replace(line, "=", " ", 1))
		}
	}
	fmt.Fprintf(&b, "# %s of project %s (%s), by vcnctl ssh-config\n", r.Name, r.Project, r.ID)
	host(e.Names, r.Frontend.Address, hostAlias(r))
	if relay != "" {
		fmt.Fprintf(&b, "    ProxyCommand %s\n", relay)
	}
	for _, n := range r.Nodes {
		if n.Role == api.RoleFrontend || n.PrivateIP == "" || n.HostKey == "" {
			continue
		}
		names := make([]string, len(e.Names))
		for i, name := range e.Names {
			names[i] = n.Name + "." + name
		}
		host(names, n.PrivateIP, nodeAlias(r, n.Name), "ProxyJump="+e.Names[0])
	}
	e.Config = b.String()
	return e, nil
}

func removeSSHConfig(a *app.App, files sshFiles, names []string) error {
	var long []string
	for _, name := range names {
		found, err := files.find(name)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return &api.Problem{Status: 404, Code: api.CodeNotFound, Detail: fmt.Sprintf("there is no cluster %s in %s", app.OneLine(name), files.dir())}
		}
		if len(found) > 1 {
			return app.Usage(fmt.Sprintf("%d clusters are called %s", len(found), name), "Nothing was removed.",
				api.FieldError{Field: "CLUSTER", Value: name, Want: "one of " + strings.Join(found, ", ")})
		}
		long = append(long, found[0])
	}
	for _, name := range long {
		for _, path := range []string{files.config(name), files.known(name)} {
			if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("remove ssh's settings: %w", err)
			}
		}
	}
	if left, err := files.find(""); err != nil || len(left) > 0 {
		return cmp.Or(err, removed(a, long))
	}
	if err := files.exclude(); err != nil {
		return err
	}
	return removed(a, long)
}

func removed(a *app.App, names []string) error {
	return a.Print(struct {
		Removed []string `json:"removed"`
	}{slices.Compact(names)}, func() { fmt.Fprintf(a.Stdout, "Removed %s.\n", strings.Join(slices.Compact(names), ", ")) })
}
