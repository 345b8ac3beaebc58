package reservation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/option"
	"vcn/api/people"
	"vcn/cli/app"
	"vcn/cli/software"
)

// specFlags are the short form of a specification.
type specFlags struct {
	given        api.Spec // the values of the options of the table
	file         string
	blueprint    string
	slot         SlotFlags
	userData     string // a file
	user         string
	keys         []string
	admin        bool
	members      memberFlags
	people, each string // files
	layout       people.Layout
	codes, links bool
	me           api.Me // whose profile is the own account
	applied      bool   // a cluster of this name may stand
}

// register makes the flags that describe a cluster, but not those for the end of its slot. A command that reads
// an option in its own way makes that flag first.
func (f *specFlags) register(c *cobra.Command) {
	fl := c.Flags()
	option.FirstGroup(&f.given).Count = 1
	addOptionFlags(fl, &f.given, helpOf)
	fl.StringVarP(&f.file, "file", "f", "", "specification, YAML or JSON; - for stdin")
	blueprintFlag(c, &f.blueprint)
	f.slot.register(fl)
	fl.StringVar(&f.userData, "user-data", "", helpOf("user-data"))
	fl.StringVar(&f.user, "user", "", helpOf("user"))
	fl.StringArrayVar(&f.keys, "key", nil, helpOf("key"))
	fl.BoolVar(&f.admin, "admin", true, helpOf("admin"))
	fl.StringSliceVar(&f.members.names, "members", nil, helpOf("members"))
	listFlag(fl, &f.people, &f.layout)
}

// checkFile refuses the flags that a specification file replaces.
func (f specFlags) checkFile(set *pflag.FlagSet) error {
	if set.Changed("blueprint") {
		return app.Usage("--blueprint and --file exclude each other", "To edit a blueprint, save it first: vcnctl blueprint show NAME > FILE")
	}
	for _, o := range optionsIn(set) {
		isOfEach := o.Flag == "admin" && f.each != ""
		if o.Help != "" && !o.BesideFile && !isOfEach {
			return app.Usage(fmt.Sprintf("--%s and --file exclude each other", o.Flag), "Write it in the specification")
		}
	}
	return nil
}

// specOf makes the specification of file or flags, valid and with its defaults. It lacks the sizes that the leader chooses.
func specOf(ctx context.Context, a *app.App, f specFlags, args []string, set *pflag.FlagSet, command string) (api.Spec, error) {
	var spec api.Spec
	var err error
	if err := f.checkList(); err != nil {
		return spec, err
	}
	if f.file != "" {
		if err := f.checkFile(set); err != nil {
			return spec, err
		}
		spec, err = app.Interruptible(ctx, func() (api.Spec, error) { return readSpecFile(a, f.file) })
		optionsIn(set).overlay(&spec, f.given)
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
	written := spec.DefaultsExceptSizes()
	if f.applied {
		written.Frontend = spec.Frontend // a cluster that stands keeps its default
	}
	spec = spec.Defaults()
	if errs := ofList(a, append(specErrors(spec, command == runCommand), spec.ExpiredKeys(a.Now())...), spec); len(errs) > 0 {
		if f.file == "" {
			return spec, app.Usage("invalid reservation", "Try: "+command+" --help", toFlags(errs)...)
		}
		p := api.Invalid(fmt.Sprintf("%s: invalid specification", app.FileName(f.file)), errs)
		p.Next = "Nothing was changed. Correct it and try again."
		return spec, p
	}
	givenList(a).spec = spec
	if f.blueprint != "" {
		tellBlueprint(a, f.blueprint, spec)
	}
	warnOfSpec(a, spec, set, command)
	return written, nil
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
func warnOfSpec(a *app.App, spec api.Spec, set *pflag.FlagSet, command string) {
	warnOfUserData(a, spec, set)
	if warning := spec.Run.CommandWarning(); warning != "" && command != runCommand {
		a.Note("%s", warning)
	}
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
	for _, text := range read.Warnings {
		a.Note("%s: %s", app.FileName(path), app.Printable(text))
	}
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
	given := api.Spec{Frontend: f.given.Frontend, Workers: []api.WorkerGroup{{NodeShape: option.FirstGroup(&f.given).NodeShape}}}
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
	spec.Users = f.members.with(spec.Users)
	spec.AllMembers = false // only whoever reserves says who gets in
	workerRates, frontendRates := spec.Workers[0].Limits, spec.Frontend.Limits
	optionsIn(set).overlay(&spec, f.given)
	// One flag has several rates, and replaces only those that it names.
	spec.Workers[0].Limits, spec.Frontend.Limits = spec.Workers[0].Limits.Or(workerRates), spec.Frontend.Limits.Or(frontendRates)
	return spec, nil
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
	for i, e := range errs {
		if e.Field == "name" {
			errs[i].Field = "NAME"
		} else if flag := FlagOfField(e.Field); flag != "" {
			errs[i].Field = flag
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
