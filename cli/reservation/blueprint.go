package reservation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/cli/access"
	"vcn/cli/app"
)

func BlueprintCommand(a *app.App) *cobra.Command {
	return app.Group("blueprint", "Look at ready specifications", `Looks at the blueprints: ready specifications for a first cluster. vcnctl reserve
--blueprint NAME books one as it is, or with what other flags change. Only the site's own
blueprints need a host.`,
		app.Examples("What is there?", "vcnctl blueprint list", "Book one as it is", "vcnctl reserve --blueprint farm --wait",
			"Edit one, and book that", "vcnctl blueprint show farm > farm.yaml\n  vcnctl reserve -f farm.yaml --dry-run"),
		blueprintListCommand(a), blueprintShowCommand(a), blueprintCourseCommand(a))
}

// blueprintItem is a blueprint in a list for programs.
type blueprintItem struct {
	Name        string `json:"name"`
	Description string `json:"description"`
}

func blueprintListCommand(a *app.App) *cobra.Command {
	var ofSite bool
	c := &cobra.Command{
		Use: "list", Short: "List the blueprints", Long: "Lists the blueprints that come with vcnctl.",
		Example: app.Examples("What is there?", "vcnctl blueprint list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			all, err := blueprint.All()
			if ofSite {
				all, err = siteBlueprints(ctx, a)
			}
			if err != nil {
				return err
			}
			items := make([]blueprintItem, len(all))
			for i, b := range all {
				items[i] = blueprintItem{b.Name, b.Description}
			}
			return app.PrintList(a, items, []string{"NAME", "DESCRIPTION"}, func(b blueprintItem) []string { return []string{b.Name, b.Description} })
		}),
	}
	c.Flags().BoolVar(&ofSite, "site", false, "list the site's catalogue instead, with its own blueprints")
	return c
}

func blueprintShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a blueprint's specification",
		Long: `Prints the specification of a blueprint, with your account and ssh public key, ready to be
saved, edited and booked. docs/reference/specification.md has all fields.`,
		Example: app.Examples("Edit one, and book that", "vcnctl blueprint show farm > farm.yaml\n  vcnctl reserve -f farm.yaml --dry-run"),
		Args:    app.ExactArgs(1, "the NAME of a blueprint"), ValidArgsFunction: completeBlueprint,
		RunE: a.Run(func(ctx context.Context, args []string) error {
			b, err := blueprintOf(ctx, a, "NAME", args[0])
			if err != nil {
				return err
			}
			b.Spec.Users = []api.User{}
			if access.DefaultKey(a) == "" {
				a.Note("there is no ssh public key in ~/.ssh, so the specification has no users yet: make a key with ssh-keygen and run this again, or complete its last lines")
			} else if b.Spec.Users, err = ownAccount(a, specFlags{admin: true}); err != nil {
				return err
			}
			return a.Print(b.Spec, func() { fmt.Fprint(a.Stdout, b.Text+"\n"+usersText(a, b.Spec.Users)) })
		}),
	}
}

// usersText returns the users of a specification as YAML. Without any it is a comment, so that
// a list of people (--users) can take their place.
func usersText(a *app.App, users []api.User) string {
	if len(users) == 0 {
		return fmt.Sprintf("#users:\n#  - {name: %s, admin: true, keys: [\"ssh-ed25519 AAAA…\"]}\n", app.OneLine(account(a)))
	}
	var b strings.Builder
	b.WriteString("users:\n")
	for _, u := range users {
		fmt.Fprintf(&b, "  - name: %s\n    admin: %t\n    keys:\n", u.Name, u.Admin)
		for _, k := range u.Keys {
			fmt.Fprintf(&b, "      - %q\n", k)
		}
	}
	return b.String()
}

// siteBlueprints returns those of the site's catalogue.
func siteBlueprints(ctx context.Context, a *app.App) (all []blueprint.Blueprint, err error) {
	entries, err := app.Ask(ctx, a, "the catalogue", func(c *client.Client) ([]api.CatalogueEntry, error) { return c.Catalogue(ctx) })
	for _, e := range entries {
		if e.Name == blueprint.CourseEntry {
			continue
		}
		b, err := blueprint.Read(e.Name, e.Text)
		if err != nil {
			return nil, err
		}
		all = append(all, b)
	}
	return all, err
}

// blueprintOf returns the blueprint that a flag or an argument names.
func blueprintOf(ctx context.Context, a *app.App, field, name string) (blueprint.Blueprint, error) {
	all, err := blueprint.All()
	if err != nil {
		return blueprint.Blueprint{}, err
	}
	var names []string
	for _, b := range all {
		if b.Name == name {
			return preferSites(ctx, a, b), nil
		}
		names = append(names, b.Name)
	}
	next := "See what there is: vcnctl blueprint list --site"
	offered, err := siteBlueprints(ctx, a)
	if err != nil {
		next = "The site's own blueprints could not be listed. " + next
	}
	for _, b := range offered {
		if b.Name == name {
			return b, nil
		}
		if !slices.Contains(names, b.Name) {
			names = append(names, b.Name)
		}
	}
	return blueprint.Blueprint{}, app.Usage("there is no such blueprint", next,
		api.FieldError{Field: field, Value: name, Want: "one of " + strings.Join(names, ", ")})
}

// preferSites returns the site's blueprint for R in place of vcnctl's. Other names of vcnctl cannot be a site's.
func preferSites(ctx context.Context, a *app.App, builtin blueprint.Blueprint) blueprint.Blueprint {
	if builtin.Name != blueprint.REntry {
		return builtin
	}
	offered, _ := siteBlueprints(ctx, a) // it can also be shown without a host
	if i := slices.IndexFunc(offered, func(b blueprint.Blueprint) bool { return b.Name == builtin.Name }); i >= 0 {
		return offered[i]
	}
	return builtin
}

func completeBlueprint(_ *cobra.Command, args []string, _ string) (names []string, _ cobra.ShellCompDirective) {
	all, err := blueprint.All()
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	for _, b := range all {
		names = append(names, b.Name+"\t"+b.Description)
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// blueprintFlag makes the flag of commands that take a specification's short form.
func blueprintFlag(c *cobra.Command, to *string) {
	c.Flags().StringVar(to, "blueprint", "", "ready specification, such as notebook or mpi, of which other flags replace parts; see: vcnctl blueprint list")
	_ = c.RegisterFlagCompletionFunc("blueprint", func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		return completeBlueprint(cmd, nil, typed)
	})
}

// tellBlueprint says what a blueprint asks for, with what flags replaced, as a specification has it.
func tellBlueprint(a *app.App, name string, spec api.Spec) {
	group, more := spec.Workers[0], ""
	if group.UpTo > 0 {
		more = fmt.Sprintf(", upTo: %d", group.UpTo)
	}
	a.Note("blueprint %s: frontend {%s}, workers {count: %d%s, %s}, rolls [%s]",
		name, shapeFields(spec.Frontend), group.Count, more, shapeFields(group.NodeShape), strings.Join(spec.Rolls, ", "))
}

// shapeFields returns the size of a node as the fields of a specification.
func shapeFields(n api.NodeShape) string {
	return fmt.Sprintf("cpus: %d, memory: %s, disk: %s", n.CPUs, n.Memory, n.Disk)
}

func blueprintCourseCommand(a *app.App) *cobra.Command {
	var course blueprint.Course
	c := &cobra.Command{
		Use: "course TITLE", Short: "Write the specification of a course, sized by its people",
		Long: `Prints the specification that the form of a course in the browser books: a name that is made
of the title, and a frontend and workers for so many people. Its first lines say how to book it.`,
		Example: app.Examples("For a class of 30 and its teacher", `vcnctl blueprint course "Numerical Methods" --people 31 > course.yaml`),
		Args:    app.ExactArgs(1, "the TITLE of the course"),
		RunE: a.Run(func(_ context.Context, args []string) (err error) {
			spec := course.Spec()
			spec.Name, spec.Title, spec.Slot = blueprint.Name(args[0]), args[0], api.Slot{Start: api.StartAsap, For: "2h"}
			switch {
			case course.People < 1 || course.People > people.PeopleMax:
				return app.Usage("invalid flag value", "", api.FieldError{Field: "--people", Value: strconv.Itoa(course.People), Want: "how many people work there at once, such as 30"})
			case spec.Name == "":
				return app.Usage("invalid title", "", api.FieldError{Field: "TITLE", Value: args[0], Want: "letters or digits"})
			}
			spec.Users = []api.User{{Name: "teacher", Admin: true, Link: true}}
			return a.Print(spec, func() { fmt.Fprint(a.Stdout, courseText(course, spec)) })
		}),
	}
	c.Flags().IntVar(&course.People, "people", 0, "how many people work there at once")
	c.Flags().BoolVar(&course.Notebooks, "notebooks", true, "with Jupyter notebooks")
	c.Flags().BoolVar(&course.KeepHomes, "keep-homes", true, "the homes are on a data volume, and outlive each date")
	return c
}

// courseText returns the specification of a course as YAML, below the command that books it.
func courseText(course blueprint.Course, s api.Spec) string {
	keep := ""
	if course.KeepHomes {
		keep = " --keep-homes " + course.HomeSize().String()
	}
	return fmt.Sprintf(`# To book it for twelve weeks, with your first date and your list:
#   vcnctl reserve -f FILE --start 2030-10-08T10:00 --repeat 'FREQ=WEEKLY;COUNT=12' --users people.csv --links%s
name: %s
title: %q
slot: {start: %s, for: %s}
frontend: {%s}
workers:
  - {name: %s, count: %d, %s}
rolls: [%s]
homeQuota: %s
users:
  - {name: %s, admin: true, link: true}
`, keep, s.Name, s.Title, s.Slot.Start, s.Slot.For, shapeFields(s.Frontend), s.Workers[0].Name, s.Workers[0].Count, shapeFields(s.Workers[0].NodeShape),
		strings.Join(s.Rolls, ", "), s.HomeQuota, s.Users[0].Name)
}

// reserveKeepingHomes books a specification together with a new data volume for its homes.
func reserveKeepingHomes(ctx context.Context, a *app.App, f reserveFlags, spec api.Spec, set *pflag.FlagSet) error {
	req, with := api.VolumeRequest{Name: spec.Name, Project: spec.Project, Size: f.keepHomes}, spec
	with.Volumes = append(slices.Clone(spec.Volumes), api.VolumeMount{Name: req.Name, Mount: api.HomeMount})
	errs := toFlags(with.Validate())
	for _, e := range req.Validate() {
		errs = append(errs, e.At("--keep-homes"))
	}
	if len(errs) > 0 {
		return app.Usage("the homes cannot be kept so", "Try: vcnctl reserve --help", errs...)
	}
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Volume(ctx, req.Name, req.Project); err == nil {
		return &api.Problem{Status: 409, Code: api.CodeConflict, Detail: "there is a data volume " + req.Name + " already, and its homes may be those of other people",
			Next: fmt.Sprintf("For empty homes choose another NAME. To go on with these, replace --keep-homes by --volume %[1]s:/home, or in a file by home: {volume: %[1]s}", req.Name)}
	}
	if f.dryRun {
		a.Note("the data volume %s of %s would be made for the homes", req.Name, req.Size)
		spec.Home = req.Size // so that hosts and limits count its size
		return reserveSpec(ctx, a, f, spec, set)
	}
	var booking error
	err = blueprint.WithVolume(ctx, c, req, client.NewKey(), func() error {
		booking = reserveSpec(ctx, a, f, with, set)
		return booking
	})
	var refused *api.Problem
	switch {
	case errors.Is(err, blueprint.ErrNoVolume) && errors.As(err, &refused):
		return refused
	case errors.Is(err, blueprint.ErrNoVolume):
		return err
	case !errors.Is(err, blueprint.ErrVolumeRemoved):
		a.Note("the data volume %s of %s is made for the homes, and stays until somebody deletes it", req.Name, req.Size)
	}
	return booking
}
