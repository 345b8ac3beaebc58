package reservation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/people"
	"vcn/cli/app"
	"vcn/cli/software"
	"vcn/cli/volume"
)

// specFlags are the short form of a specification.
type specFlags struct {
	file            string
	blueprint       string
	project, title  string
	slot            SlotFlags
	end             endFlags
	workers         int
	upTo            int
	minWorkers      int
	boot, disks, os string
	shape, frontend api.NodeShape
	hardware        hardwareFlags
	home, homeQuota api.Quantity
	schedules       volume.HomeSchedules
	scratch         api.Scratch
	volumes         volume.VolumesValue
	expose          portsValue
	reach, from     []string
	shares          sharesValue
	keepAddress     bool
	rolls, keys     []string
	packages        []string
	image, userData string // userData is a file
	user            string
	admin           bool
	members         memberFlags
	people, each    string // files
	layout          people.Layout
	codes, links    bool
	me              api.Me // whose profile is the own account
	applied         bool   // a cluster of this name may stand
}

// shapeFlags are those that a specification file replaces.
var shapeFlags = append([]string{"workers", "up-to", "cpus", "memory", "disk", "boot", "disks", "device", "needs", "dedicated", "placement", "storage", "home-storage", "limits", "min-workers", "frontend-cpus", "frontend-memory", "frontend-disk", "frontend-limits", "home", "home-quota", "scratch", "scratch-over", "volume", "share", "expose", "reach", "reach-from", "keep-address", "os", "rolls", "packages", "image", "user", "key", "admin", "members", "all-members"}, volume.HomeScheduleFlags...)

// register makes all flags but those whose form differs between commands:
// workers, and the end of the slot.
func (f *specFlags) register(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVarP(&f.file, "file", "f", "", "specification, YAML or JSON; - for stdin")
	blueprintFlag(c, &f.blueprint)
	fl.StringVar(&f.project, "project", "", "project that pays (default: the token's)")
	fl.StringVar(&f.title, "title", "", "what people call it, such as 'Numerical Methods' (default: its name)")
	f.slot.register(fl)
	f.end.register(c, true)
	shapeFlagSet(fl, &f.shape, "", "each worker", true)
	fl.StringVar(&f.boot, "boot", "", "how workers get their system: clone, or network to install them from the frontend (default clone)")
	fl.StringVar(&f.disks, "disks", "", "where workers have their disks: shared, on storage hosts, or local, on their own hosts, with which the disks are lost (default shared)")
	f.hardware.register(fl)
	fl.IntVar(&f.upTo, "up-to", 0, "autoscaling: up to so many workers while jobs wait; --workers may be 0 then")
	fl.IntVar(&f.minWorkers, "min-workers", 0, "number of workers with which the cluster is ready; the others join later (default: all)")
	shapeFlagSet(fl, &f.frontend, "frontend-", "the frontend", true)
	fl.Var((*app.QuantityValue)(&f.home), "home", "size of the disk of the homes (default: as large as the frontend's disk)")
	fl.Var((*app.QuantityValue)(&f.homeQuota), "home-quota", "how much each account may have in /home (default: no limit)")
	f.schedules.Register(fl)
	fl.Var((*app.QuantityValue)(&f.scratch.Size), "scratch", "size of /scratch, a file system on data nodes that all nodes see")
	fl.IntVar(&f.scratch.Over, "scratch-over", 0, "number of data nodes for --scratch, with their disks on different storage hosts (default 1)")
	fl.Var(&f.volumes, "volume", "data volume of the project and where it is mounted, such as course:/home, or input:/data:ro for reading only; may be repeated")
	exposeFlag(fl, &f.expose, "ports of the frontend that are open to the public beside ssh")
	app.ReachFlags(fl, &f.reach, &f.from, "the cluster", " (default and limit: the project's)")
	fl.Var(&f.shares, "share", "directory of the site and where each node has it read-only, such as genomes:/data; may be repeated; see: vcnctl project show")
	fl.BoolVar(&f.keepAddress, "keep-address", false, "promise the frontend's public address from now until the last date is over, also while parked")
	app.OSFlag(fl, &f.os, "operating system of the nodes")
	fl.StringSliceVar(&f.rolls, "rolls", nil, "rolls, as slurm or slurm@1.2, with commas")
	fl.StringSliceVar(&f.packages, "packages", nil, "Debian packages for every node, as gfortran,python3-numpy, with commas; see: vcnctl package search")
	fl.StringVar(&f.image, "image", "", "imported image that all nodes boot, instead of a system with rolls; see: vcnctl image import")
	fl.StringVar(&f.userData, "user-data", "", "file for cloud-init on the nodes of an imported image: a cloud-config or a script")
	fl.StringVar(&f.user, "user", "", "account on the cluster (default: that of your profile, or yours here, or owner if you are root)")
	fl.StringArrayVar(&f.keys, "key", nil, "file of an ssh public key; may be repeated (default: those of your profile, or ~/.ssh/id_ed25519.pub, id_ecdsa.pub or id_rsa.pub)")
	fl.BoolVar(&f.admin, "admin", true, "let the user use sudo on the nodes")
	listFlag(fl, &f.people, &f.layout)
	f.members.register(fl)
}

// shapeFlagSet makes the flags of one shape.
func shapeFlagSet(fl *pflag.FlagSet, n *api.NodeShape, prefix, of string, defaults bool) {
	note := func(s string) string {
		if !defaults {
			return ""
		}
		if prefix != "" {
			s += ", and more beyond 32 workers"
		}
		return " (default " + s + ")"
	}
	fl.IntVar(&n.CPUs, prefix+"cpus", 0, fmt.Sprintf("cores of %s, 1-%d%s", of, api.CPUsMax, note("1")))
	fl.Var((*app.QuantityValue)(&n.Memory), prefix+"memory", fmt.Sprintf("memory of %s, %s-%s%s", of, api.MemoryMin, api.MemoryMax, note("512MiB")))
	fl.Var((*app.QuantityValue)(&n.Disk), prefix+"disk", fmt.Sprintf("disk of %s, %s-%s%s", of, api.DiskMin, api.DiskMax, note("4GiB")))
	fl.Var(&app.LimitsValue{To: &n.Limits}, prefix+"limits", "rates that are promised to "+of+", and that it cannot exceed, as iops=5000,diskRate=200MiB,netRate=1GiB"+
		map[bool]string{false: "; iops=0 removes one, and '' all"}[defaults])
}

// specOf makes the specification of file or flags, complete and valid.
func specOf(ctx context.Context, a *app.App, f specFlags, args []string, set *pflag.FlagSet, command string) (api.Spec, error) {
	var spec api.Spec
	var err error
	if err := f.checkList(); err != nil {
		return spec, err
	}
	if f.file != "" {
		if set.Changed("blueprint") {
			return spec, app.Usage("--blueprint and --file exclude each other", "To edit a blueprint, save it first: vcnctl blueprint show NAME > FILE")
		}
		for _, name := range shapeFlags {
			if set.Changed(name) && (name != "admin" || f.each == "") {
				return spec, app.Usage(fmt.Sprintf("--%s and --file exclude each other", name), "Write it in the specification")
			}
		}
		spec, err = app.Interruptible(ctx, func() (api.Spec, error) { return readSpecFile(a, f.file) })
	} else {
		if errs := zeroSizes(f, set); len(errs) > 0 {
			return spec, app.Usage("invalid reservation", "Try: "+command+" --help", errs...)
		}
		if f.user == "" {
			f.me = a.LoggedIn(ctx)
		}
		spec, err = specOfFlags(ctx, a, f, set)
	}
	if err != nil {
		return spec, err
	}
	if f.userData != "" { // also beside a file, which then needs no secrets
		if spec.UserData, err = app.Interruptible(ctx, func() (string, error) { return software.ReadUserData(f.userData) }); err != nil {
			return spec, err
		}
	}
	if len(args) == 1 {
		spec.Name = args[0]
	}
	spec.Project, spec.Title = cmp.Or(f.project, spec.Project), cmp.Or(f.title, spec.Title)
	if f.each != "" {
		err = addEach(ctx, a, f, &spec)
	} else if f.people != "" {
		err = addPeople(ctx, a, f, &spec)
	}
	if err != nil {
		return spec, err
	}
	if err := f.slot.Apply(a, &spec.Slot); err != nil {
		return spec, err
	}
	end, notify := f.end.apply(set, spec.AtEnd, spec.Notify)
	if end != nil {
		spec.AtEnd = end
	}
	if notify != nil {
		spec.Notify = notify
	}
	frontend := spec.Frontend
	spec = spec.Defaults()
	if errs := ofList(a, append(specErrors(spec, command == runCommand), spec.ExpiredKeys(a.Now())...), spec); len(errs) > 0 {
		if f.file == "" {
			return spec, app.Usage("invalid reservation", "Try: "+command+" --help", toFlags(errs)...)
		}
		p := api.Invalid(fmt.Sprintf("%s: invalid specification", app.FileName(f.file)), errs)
		p.Next = "Nothing was changed. Correct it and try again."
		return spec, p
	}
	if givenList(a).spec = spec; f.applied {
		spec.Frontend = frontend // a cluster that stands keeps its default
	}
	if f.blueprint != "" {
		tellBlueprint(a, f.blueprint, spec)
	}
	warnOfSpec(ctx, a, spec, set, command)
	return spec, nil
}

// runCommand completes a specification with its run after specOf, and checks that itself.
const runCommand = "vcnctl run"

// specErrors validates a specification. One that is yet to get its run may have no workers.
func specErrors(spec api.Spec, getsRun bool) []api.FieldError {
	return slices.DeleteFunc(spec.Validate(), func(e api.FieldError) bool {
		isEmptyGroup := strings.HasSuffix(e.Field, "].count") && e.Value == "0"
		return getsRun && isEmptyGroup && spec.HasNoWorkers()
	})
}

// warnOfSpec notes what is valid, and probably not meant.
func warnOfSpec(ctx context.Context, a *app.App, spec api.Spec, set *pflag.FlagSet, command string) {
	warnOfUserData(a, spec, set)
	if warning := spec.Run.CommandWarning(); warning != "" && command != runCommand {
		a.Note("%s", warning)
	}
	volume.WarnOfMounts(ctx, a, spec.Project, spec.Volumes)
}

func warnOfUserData(a *app.App, spec api.Spec, set *pflag.FlagSet) {
	if dry, _ := set.GetBool("dry-run"); dry && !spec.Several() {
		return // the plan has the warnings
	}
	_, warnings := spec.CheckUserData()
	for _, text := range warnings {
		a.Note("%s", text)
	}
}

// checkList refuses flags for a list of people that exclude each other.
func (f specFlags) checkList() error {
	switch {
	case (f.people == "-" || f.each == "-") && f.file == "-":
		return app.Usage("a specification and a list cannot both be read from stdin", "Give one of them a file")
	case f.layout.Given() && f.people+f.each == "":
		return errLayoutWithoutList
	case f.links && f.codes:
		return errLinksAndCodes
	case f.links && f.people+f.each == "":
		return app.Usage("--links is for the people of a list", "Give the list with --users. For accounts that exist: vcnctl user links COURSE --make")
	}
	return nil
}

func readSpecFile(a *app.App, path string) (api.Spec, error) {
	in := a.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return api.Spec{}, app.Usage("cannot read the specification: "+err.Error(), "Check the path after --file")
		}
		defer file.Close()
		in = file
	}
	read, err := api.DecodeSpecFile(in)
	a.NoteFileWarnings(path, read.Warnings)
	if read.Shown {
		a.Note("%s is a whole reservation; only its field spec counts", app.FileName(path))
	}
	var p *api.Problem
	if errors.As(err, &p) {
		p.Detail = app.FileName(path) + ": " + p.Detail
		p.Next = "Nothing was changed. An example is in: vcnctl reserve --help"
	} else if err != nil {
		err = app.Usage("cannot read the specification: "+err.Error(), "Check the path after --file")
	}
	return read.Spec, err
}

// zeroSizes are flags that were given and would silently mean the default.
func zeroSizes(f specFlags, set *pflag.FlagSet) (errs []api.FieldError) {
	given := api.Spec{Frontend: f.frontend, Workers: []api.WorkerGroup{{NodeShape: f.shape}}}
	wrong := map[string]api.FieldError{} // by flag
	for _, e := range toFlags(given.Validate()) {
		wrong[e.Field] = e
	}
	for _, name := range []string{"cpus", "memory", "disk", "frontend-cpus", "frontend-memory", "frontend-disk"} {
		fl := set.Lookup(name)
		if e, ok := wrong["--"+name]; ok && fl.Changed && (fl.Value.String() == "" || fl.Value.String() == "0") {
			errs = append(errs, e)
		}
	}
	return errs
}

// specOfFlags returns what flags say. What they leave out is the blueprint's, if there is one.
func specOfFlags(ctx context.Context, a *app.App, f specFlags, set *pflag.FlagSet) (api.Spec, error) {
	spec := api.Spec{Slot: api.Slot{Start: api.StartAsap}, Workers: []api.WorkerGroup{{Count: 1}}}
	if set.Changed("blueprint") {
		b, err := blueprintOf(ctx, a, "--blueprint", f.blueprint)
		if err != nil {
			return spec, err
		}
		spec = b.Spec
	}
	var err error
	if spec.Users, err = ownAccount(a, f); err != nil {
		return spec, err
	}
	spec.Users, spec.AllMembers = f.members.with(spec.Users), f.members.all
	group := &spec.Workers[0]
	group.NodeShape, spec.Frontend = shapeOver(f.shape, group.NodeShape), shapeOver(f.frontend, spec.Frontend)
	f.hardware.addTo(&spec)
	spec.HomeSnapshots, spec.HomeBackups = f.schedules.Given()
	set.Visit(func(given *pflag.Flag) {
		switch given.Name {
		case "workers":
			group.Count = f.workers
		case "up-to":
			group.UpTo = f.upTo
		case "boot":
			group.Boot = f.boot
		case "disks":
			group.Disks = f.disks
		case "min-workers":
			spec.MinWorkers = f.minWorkers
		case "os":
			spec.OS = f.os
		case "rolls":
			spec.Rolls = f.rolls
		case "packages":
			spec.Packages = app.NamesIn(f.packages)
		case "image":
			spec.Image = f.image
		case "home":
			spec.Home = f.home
		case "home-quota":
			spec.HomeQuota = f.homeQuota
		case "scratch", "scratch-over":
			spec.Scratch = &f.scratch
		case "volume":
			spec.Volumes = f.volumes
		case "expose":
			spec.Expose = f.expose
		case "reach":
			spec.Reach = f.reach
		case "reach-from":
			spec.ReachFrom = f.from
		case "share":
			spec.Shares = f.shares
		case "keep-address":
			spec.KeepAddress = f.keepAddress
		}
	})
	return spec, nil
}

// shapeOver returns a shape whose missing sizes are those of base.
func shapeOver(n, base api.NodeShape) api.NodeShape {
	return api.NodeShape{CPUs: cmp.Or(n.CPUs, base.CPUs), Memory: cmp.Or(n.Memory, base.Memory), Disk: cmp.Or(n.Disk, base.Disk), Limits: n.Limits.Or(base.Limits)}
}

// account is the name of whoever calls, as a cluster can have it: there root is the
// system's own.
func account(a *app.App) string {
	name := a.Getenv("USER")
	if me, err := user.Current(); name == "" && err == nil { // as in containers and under cron
		name = me.Username
	}
	if name == "root" {
		return "owner"
	}
	return name
}

// toFlags names the flags that wrong fields came from.
func toFlags(errs []api.FieldError) []api.FieldError {
	names := map[string]string{
		"name": "NAME", "title": "--title", "project": "--project",
		"workers[0].count": "--workers", "workers[0].upTo": "--up-to", "workers[0].cpus": "--cpus", "workers[0].memory": "--memory", "workers[0].disk": "--disk",
		"frontend.cpus": "--frontend-cpus", "frontend.memory": "--frontend-memory", "frontend.disk": "--frontend-disk",
		"workers[0].boot": "--boot", "workers[0].disks": "--disks", "minWorkers": "--min-workers", "os": "--os", "scratch.size": "--scratch", "scratch.over": "--scratch-over",
		"image": "--image", "userData": "--user-data", "home": "--home", "allMembers": "--all-members", "keepAddress": "--keep-address", "users[0].name": "--user", "users[0].keys": "--key",
		"rolls": "--rolls", "volumes": "--volume", "packages": "--packages", "expose": "--expose", "reach": "--reach", "reachFrom": "--reach-from", "shares": "--share", // and their entries
		"workers[0].devices": "--device", "workers[0].needs": "--needs", "workers[0].limits": "--limits", "frontend.limits": "--frontend-limits", "placement": "--placement",
		"storage": "--storage", "homeStorage": "--home-storage",
	}
	for i, e := range errs {
		list, _, _ := strings.Cut(e.Field, "[")
		part := path.Ext(e.Field)
		if n := cmp.Or(names[e.Field], names[list]); n != "" {
			errs[i].Field = n
		} else if n := names[strings.TrimSuffix(e.Field, part)]; n != "" { // a pool, or a rate
			errs[i].Field = n + " " + part[1:]
		} else if strings.HasPrefix(e.Field, "users[0].keys") {
			errs[i].Field = "--key"
		} else if n := FlagOfField(e.Field); n != "" {
			errs[i].Field = n
		}
		if name := blueprint.Name(e.Value); e.Field == "name" && name != "" && name != e.Value {
			errs[i].Want = name + ", or another name of " + e.Want
		}
		if e.Field == "slot.for" && e.Value == "" {
			errs[i].Want = "a length such as 90m, 8h, 30d or 2w (or --end)"
		}
	}
	return errs
}

// inFlags names the flags in a host's refusal of a specification that was made of them. Programs
// get the fields as the host names them.
func inFlags(a *app.App, f specFlags, err error) error {
	var p *api.Problem
	if f.file != "" || a.Flags.Output != app.OutputTable || !errors.As(err, &p) || p.Code != api.CodeInvalid {
		return err
	}
	told := *p
	told.Errors = toFlags(slices.Clone(p.Errors))
	return &told
}
