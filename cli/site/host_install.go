package site

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/access"
	"vcn/cli/app"
)

func installCommand(a *app.App) *cobra.Command {
	var f installFlags
	c := &cobra.Command{
		Use: "install MAC", Short: "Have a machine install itself as a host",
		Long: `Has a machine install itself as a host, over the network, when it boots next. MAC is the hardware
address of its NIC in the installation network. Set the machine to boot from that NIC, and
switch it on. No key needs to be pressed there. A host with install.interface in its vcnd.yaml
serves it, and answers no other machine.

A disk with anything on it is erased only after you have confirmed its model and size: the
command shows them and asks, or --erase has them. The machine waits meanwhile.

The command shows what happens until the machine is a host. Ctrl-C leaves the order as it is;
--cancel takes it back. The machine must have joined within an hour.`,
		Example: app.Examples("A host for workers and disks", "vcnctl host install 52:54:00:12:34:56 --name h4 --classes compute,storage --disk /dev/nvme0n1 --key ~/.ssh/id_ed25519.pub",
			"What is being installed?", "vcnctl host install --list", "Not this one", "vcnctl host install 52:54:00:12:34:56 --cancel"),
		Args: func(cmd *cobra.Command, args []string) error {
			if f.list {
				return app.ExactArgs(0, "no MAC with --list")(cmd, args)
			}
			return app.ExactArgs(1, "the MAC of a machine")(cmd, args)
		},
		RunE: a.Run(func(ctx context.Context, args []string) error {
			switch {
			case f.list:
				return listInstalls(ctx, a)
			case f.cancel:
				return cancelInstall(ctx, a, args[0])
			}
			return install(ctx, a, args[0], f)
		}),
	}
	fl := c.Flags()
	fl.StringVar(&f.req.Name, "name", "", "name of the new host (default: host- and the end of MAC)")
	fl.StringSliceVar(&f.classes, "classes", []string{"compute"}, "what the host offers: gateway, compute, storage")
	fl.StringVar(&f.req.Disk, "disk", "", "disk to install on, such as /dev/nvme0n1, or its serial number (default: the only one)")
	fl.StringVar(&f.erase, "erase", "", "MODEL,SIZE of the disk, which may then be erased without a question")
	fl.StringVar(&f.req.Address, "address", "", "address of the host, such as 10.0.0.4/24 (default: what your DHCP server gives, which must stay the same)")
	fl.StringVar(&f.req.Gateway, "gateway", "", "with --address: the way to other networks")
	fl.StringVar(&f.req.Public, "public", "", "MAC of the NIC in the public network; needed with class gateway")
	fl.StringVar(&f.req.Underlay, "underlay", "", "MAC of the NIC for the private networks of clusters (default: the NIC that it boots from)")
	fl.StringArrayVar(&f.keys, "key", nil, "file of an ssh public key that logs in as root; may be repeated (default: nobody logs in)")
	fl.StringVar(&f.req.Kernel, "kernel", "", "more options for the kernel, such as console=ttyS0")
	fl.StringVar(&f.req.From, "from", "", "host that serves the machine (default: the only one that can)")
	fl.BoolVar(&f.noWait, "no-wait", false, "only order it")
	fl.BoolVar(&f.list, "list", false, "list the machines that install themselves, with their disks")
	fl.BoolVar(&f.cancel, "cancel", false, "take the order back")
	c.MarkFlagsMutuallyExclusive("list", "cancel", "no-wait")
	app.GroupFlags(c, app.CommonFlags("name", "classes", "disk", "erase", "key", "list", "cancel"),
		app.FlagGroup{Title: "Network", Flags: []string{"address", "gateway", "public", "underlay"}},
		app.FlagGroup{Title: "The installation", Flags: []string{"kernel", "from", "wait", "no-wait"}}, app.DryRunFlags)
	return c
}

type installFlags struct {
	req                  api.InstallRequest
	classes, keys        []string
	erase                string
	noWait, list, cancel bool
}

// request reads the flags.
func (f installFlags) request(a *app.App, mac string) (api.InstallRequest, error) {
	r := f.req
	r.MAC = mac
	for _, c := range f.classes {
		r.Classes = append(r.Classes, api.Class(c))
	}
	if f.erase != "" {
		cut := strings.LastIndex(f.erase, ",")
		size, err := api.ParseSize(f.erase[cut+1:])
		if cut < 0 || err != nil {
			return r, app.FlagErrors([]api.FieldError{{Field: "erase", Value: f.erase, Want: "the model and the size of the disk as --list shows them, such as 'Samsung SSD 980,931GiB'"}})
		}
		r.Erase = &api.EraseDisk{Model: strings.TrimSpace(f.erase[:cut]), Size: size}
	}
	if len(f.keys) > 0 {
		keys, err := access.GivenKeys(a, f.keys)
		if err != nil {
			return r, err
		}
		r.Keys = keys
	}
	r = r.Defaults()
	wrong := r.Validate()
	if i := slices.IndexFunc(wrong, func(e api.FieldError) bool { return e.Field == "mac" }); i >= 0 {
		return r, app.Usage("invalid MAC address", "", api.FieldError{Field: "MAC", Value: mac, Want: wrong[i].Want})
	}
	return r, app.FlagErrors(wrong)
}

func install(ctx context.Context, a *app.App, mac string, f installFlags) error {
	req, err := f.request(a, mac)
	if err != nil {
		return err
	}
	i, err := app.Ask(ctx, a, "the installation", func(c *client.Client) (api.Install, error) { return c.OrderInstall(ctx, req) })
	if err != nil {
		return err
	}
	if !f.noWait {
		a.Note("switch %s on, and let it boot from the network; it has time until %s", i.MAC, a.ClockTime(i.Expires))
		if i, err = awaitInstall(ctx, a, i); err != nil {
			return err
		}
	}
	return a.Print(i, func() {
		if i.State == api.InstallJoined {
			fmt.Fprintf(a.Stdout, "%s is a host.\n", app.Printable(i.Name))
			return
		}
		fmt.Fprintf(a.Stdout, "%s installs itself as %s when it boots from the network, until %s.\n", i.MAC, app.Printable(i.Name), a.ClockTime(i.Expires))
	})
}

// awaitInstall says what happens until the machine is a host, and asks what the machine asks.
func awaitInstall(ctx context.Context, a *app.App, i api.Install) (api.Install, error) {
	note := a.NoteChanges()
	for again := range app.Poll(ctx, a.PollEvery) {
		if again {
			all, err := app.Ask(ctx, a, "the installation", func(c *client.Client) ([]api.Install, error) { return c.ListInstalls(ctx) })
			if err != nil && ctx.Err() != nil {
				break
			} else if err != nil {
				return i, err
			}
			at := slices.IndexFunc(all, func(o api.Install) bool { return o.MAC == i.MAC })
			if at < 0 {
				return i, &api.Problem{Status: 409, Code: api.CodeConflict, Detail: "somebody has taken the order back, or the host that serves " + i.MAC + " is away", Next: "see vcnctl host install --list"}
			}
			i = all[at]
		}
		note("%s: %s", i.Name, installText(i))
		switch i.State {
		case api.InstallJoined:
			return i, nil
		case api.InstallFailed:
			return i, &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("%s was not installed: %s", i.Name, i.Message), Next: "see on the machine's screen, and order it again"}
		case api.InstallAsking:
			if err := answerInstall(ctx, a, i); err != nil {
				return i, err
			}
		}
	}
	a.Note("the order stays until %s; vcnctl host install %s --cancel takes it back", a.ClockTime(i.Expires), i.MAC)
	return i, context.Cause(ctx)
}

// installText says how far a machine is.
func installText(i api.Install) string {
	text := i.State
	if i.Message != "" {
		text += ": " + app.Printable(i.Message)
	}
	if i.State == api.InstallWriting && i.Percent > 0 && i.Percent < 100 {
		text += fmt.Sprintf(", %d %%", i.Percent/10*10)
	}
	return text
}

// answerInstall asks whether the disk that was named may be erased. What else a machine asks is answered by
// another order.
func answerInstall(ctx context.Context, a *app.App, i api.Install) error {
	again := fmt.Sprintf("the machine waits until %s: give the same command again, with", a.ClockTime(i.Expires))
	at := slices.IndexFunc(i.Disks, func(d api.InstallDisk) bool {
		return d.Content != "" && (d.Path == i.Disk || d.Serial != "" && d.Serial == i.Disk || i.Disk == "" && len(i.Disks) == 1)
	})
	fmt.Fprint(a.Stderr, disksTable(i.Disks))
	if at < 0 || i.Erase != nil {
		return &api.Problem{Status: 409, Code: api.CodeConflict, Detail: i.Message, Next: again + " --disk PATH"}
	}
	d := i.Disks[at]
	if !a.HasTerminal() {
		return &api.Problem{Status: 409, Code: api.CodeConflict, Detail: i.Message, Next: fmt.Sprintf("%s --erase '%s,%s'", again, d.Model, d.Size)}
	}
	question := fmt.Sprintf("Erase %s (%s, %s), which has %s on it? This cannot be taken back.", d.Path, cmp.Or(d.Model, "no model"), d.Size, d.Content)
	if err := a.Confirm(ctx, question, "not installed"); err != nil {
		return err
	}
	return a.WithClient(ctx, func(c *client.Client) error {
		_, err := c.EraseForInstall(ctx, i.MAC, api.EraseRequest{Disk: d.Path, EraseDisk: api.EraseDisk{Model: d.Model, Size: d.Size}})
		return err
	})
}

func disksTable(disks []api.InstallDisk) string {
	var rows [][]string
	for _, d := range disks {
		content := d.Content
		if content == "" {
			content = "nothing"
		}
		rows = append(rows, []string{d.Path, d.Model, d.Serial, d.Size.String(), content})
	}
	return app.RenderTable([]string{"DISK", "MODEL", "SERIAL", "SIZE", "ON IT"}, rows)
}

func listInstalls(ctx context.Context, a *app.App) error {
	ask := func(c *client.Client) ([]api.Install, error) { return c.ListInstalls(ctx) }
	return app.ShowList(ctx, a, "the list", ask, []string{"MAC", "NAME", "STATE", "DISKS", "FROM", "UNTIL"}, func(i api.Install) []string {
		var disks []string
		for _, d := range i.Disks {
			disks = append(disks, fmt.Sprintf("%s (%s,%s)", d.Path, d.Model, d.Size))
		}
		return []string{i.MAC, i.Name, installText(i), strings.Join(disks, " "), i.From, a.ClockTime(i.Expires)}
	})
}

func cancelInstall(ctx context.Context, a *app.App, mac string) error {
	if _, err := api.ParseMAC(mac); err != nil {
		wrong := err.(api.FieldError)
		wrong.Field = "MAC"
		return app.Usage("invalid MAC address", "", wrong)
	}
	if err := a.WithClient(ctx, func(c *client.Client) error { return c.CancelInstall(ctx, mac) }); err != nil {
		return err
	}
	return a.Print(struct {
		Cancelled string `json:"cancelled"`
	}{mac}, func() { fmt.Fprintf(a.Stdout, "%s installs itself no more.\n", mac) })
}
