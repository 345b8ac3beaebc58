package remote

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
)

func InventoryCommand(a *app.App) *cobra.Command {
	var f sshConfigFlags
	c := &cobra.Command{
		Use: "inventory CLUSTER", Short: "Print a cluster as an inventory for Ansible",
		Long: `Prints an inventory in YAML, or with -o json the answer of a dynamic inventory. Its
groups are frontends, workers, and each group of workers, with _ for -. Ansible
reaches workers through the frontend, and accepts only the host keys that the API
tells. These keys go to a file in ~/.ssh/vcn; vcnctl ssh-config --remove deletes it.

Give the account and the key here: those of Ansible's own flags do not apply to the
way through the frontend. Print it again when the cluster was resumed or has other
workers. Stopped workers are left out.

Ansible's modules need Python on the nodes, all but raw and script. For a cluster of
rolls, add the package python3.`,
		Example: app.Examples("Write an inventory", "vcnctl inventory mine > hosts.yaml", "And then", "ansible -i hosts.yaml workers -m raw -a uptime",
			"As somebody else, with another key", "vcnctl inventory mine --user bob -i ~/.ssh/bob > hosts.yaml",
			"In an inventory script, which is always up to date", "vcnctl inventory mine -o json"),
		Args: app.ExactArgs(1, "one CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error { return printInventory(ctx, a, args[0], f) }),
	}
	c.Flags().StringVar(&f.user, "user", "", "account to log in to (default: yours, or the specification's first user)")
	c.Flags().StringVarP(&f.identity, "identity", "i", "", "file of the private key")
	viaFlag(c, &f.via)
	return c
}

func printInventory(ctx context.Context, a *app.App, ref string, f sshConfigFlags) error {
	files := sshFiles{a.Getenv("HOME")}
	if files.home == "" {
		return app.Usage("nowhere to write the host keys to: HOME is not set", "")
	}
	identity, err := keyFile(f.identity)
	if err != nil {
		return err
	}
	d, err := doorOf(ctx, a, target{cluster: ref}, f.user, identity, passedOn{via: f.via})
	if err != nil {
		return err
	}
	x, err := a.Access(ctx)
	if err != nil {
		return err
	}
	if d.known, err = files.pin(d.r, x.Place()); err != nil {
		return fmt.Errorf("write the host keys: %w", err)
	}
	if a.Flags.Output != app.OutputJSON { // Ansible shows what a script says as an error
		noteUnsavedToken(a, d.relay)
	}
	inv, off := inventoryOf(*d)
	if len(off) > 0 {
		a.Note("left out, because they do not run: %s", strings.Join(off, ", "))
	}
	b, err := app.Encode(app.OutputYAML, inv.static())
	if a.Flags.Output == app.OutputJSON {
		b, err = app.Encode(app.OutputJSON, inv.dynamic())
	}
	if err != nil {
		return fmt.Errorf("encode the inventory: %w", err)
	}
	_, err = a.Stdout.Write(b)
	return err
}

// ansibleHost holds the variables by which Ansible reaches a node.
type ansibleHost struct {
	Address string `json:"ansible_host"`
	User    string `json:"ansible_user,omitempty"`
	SSHArgs string `json:"ansible_ssh_common_args"`
	// Checking overrides host_key_checking = false in ansible.cfg, which would come before the pin.
	Checking bool `json:"ansible_host_key_checking"`
	// Ansible names shared connections by address, and workers of two clusters can have the same.
	ControlPath string `json:"ansible_control_path"`
	PrivateIP   string `json:"vcn_private_ip"`
}

// inventory is a cluster as Ansible sees it.
type inventory struct {
	hosts  map[string]ansibleHost
	groups map[string][]string // the hosts of each group of workers
}

// Ansible warns of a group that has the name of a host, so the frontend's group is not "frontend".
const (
	frontendsGroup = "frontends"
	workersGroup   = "workers"
)

// inventoryOf returns the nodes behind a frontend's door, and the names of those that cannot be reached.
func inventoryOf(d door) (inv inventory, off []string) {
	inv = inventory{map[string]ansibleHost{}, map[string][]string{}}
	for _, n := range d.r.Nodes {
		d.worker = nil
		if n.Role != api.RoleFrontend {
			if n.PrivateIP == "" || n.HostKey == "" || n.Stopped {
				off = append(off, n.Name)
				continue
			}
			d.worker = &n
			group := ansibleGroup(api.GroupOf(n.Name))
			inv.groups[group] = append(inv.groups[group], n.Name)
		}
		args := append(d.options("ssh", passedOn{}), d.key()...)
		inv.hosts[n.Name] = ansibleHost{Address: d.address(), User: d.user, SSHArgs: shellescape.QuoteCommand(args), Checking: true, PrivateIP: n.PrivateIP,
			ControlPath: fmt.Sprintf("%%(directory)s/%.5x-%%%%r", sha256.Sum256([]byte(nodeAlias(d.r, n.Name))))}
	}
	return inv, off
}

// ansibleGroup returns Ansible's name for a group of workers. A name that is taken gets _ at its end.
func ansibleGroup(name string) string {
	if slices.Contains([]string{"all", "ungrouped", "localhost", frontendsGroup, workersGroup}, name) {
		return name + "_"
	}
	return strings.ReplaceAll(name, "-", "_")
}

// staticGroup is a group in an inventory file.
type staticGroup struct {
	Hosts    map[string]ansibleHost `json:"hosts,omitempty"`
	Children map[string]staticGroup `json:"children,omitempty"`
}

func (inv inventory) static() map[string]staticGroup {
	group := func(names ...string) staticGroup {
		g := staticGroup{Hosts: map[string]ansibleHost{}}
		for _, name := range names {
			g.Hosts[name] = inv.hosts[name]
		}
		return g
	}
	workers := staticGroup{Children: map[string]staticGroup{}}
	for name, hosts := range inv.groups {
		workers.Children[name] = group(hosts...)
	}
	return map[string]staticGroup{frontendsGroup: group(api.FrontendName), workersGroup: workers}
}

// dynamicGroup is a group in the answer of an inventory script, or its entry _meta.
type dynamicGroup struct {
	Hosts    []string               `json:"hosts,omitzero"`
	Children []string               `json:"children,omitzero"`
	HostVars map[string]ansibleHost `json:"hostvars,omitempty"`
}

func (inv inventory) dynamic() map[string]dynamicGroup {
	out := map[string]dynamicGroup{"_meta": {HostVars: inv.hosts}, frontendsGroup: {Hosts: []string{api.FrontendName}}}
	children := []string{} // Ansible takes a group without any key for a host
	for name, hosts := range inv.groups {
		out[name], children = dynamicGroup{Hosts: hosts}, append(children, name)
	}
	slices.Sort(children)
	out[workersGroup] = dynamicGroup{Children: children}
	return out
}
