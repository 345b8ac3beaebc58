package cli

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
)

func (a *app) blueprintCourseCommand() *cobra.Command {
	var course blueprint.Course
	c := &cobra.Command{
		Use: "course TITLE", Short: "Write the specification of a course, sized by its people",
		Long: `Prints the specification that the form of a course in the browser books: a name that is made
of the title, and a frontend and workers for so many people. Its first lines say how to book it.`,
		Example: examples("For a class of 30 and its teacher", `vcnctl blueprint course "Numerical Methods" --people 31 > course.yaml`),
		Args:    exactly(1, "the TITLE of the course"),
		RunE: a.run(func(_ context.Context, args []string) (err error) {
			spec := course.Spec()
			spec.Name, spec.Title, spec.Slot = blueprint.Name(args[0]), args[0], api.Slot{Start: api.StartAsap, For: "2h"}
			switch {
			case course.People < 1 || course.People > people.PeopleMax:
				return usage("a flag's value is not right", "", api.FieldError{Field: "--people", Value: strconv.Itoa(course.People), Want: "how many people work there at once, such as 30"})
			case spec.Name == "":
				return usage("the title is not right", "", api.FieldError{Field: "TITLE", Value: args[0], Want: "letters or digits"})
			}
			spec.Users = []api.User{{Name: "teacher", Admin: true, Link: true}}
			return a.print(spec, func() { fmt.Fprint(a.stdout, courseText(course, spec)) })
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
users:
  - {name: %s, admin: true, link: true}
`, keep, s.Name, s.Title, s.Slot.Start, s.Slot.For, shapeFields(s.Frontend), s.Workers[0].Name, s.Workers[0].Count, shapeFields(s.Workers[0].NodeShape),
		strings.Join(s.Rolls, ", "), s.Users[0].Name)
}

// reserveKeepingHomes books a specification together with a new data volume for its homes.
func (a *app) reserveKeepingHomes(ctx context.Context, f reserveFlags, spec api.Spec, set *pflag.FlagSet) error {
	if set.Changed("ask-approval") {
		return usage("--keep-homes and --ask-approval exclude each other", "Make the data volume first: vcnctl volume create")
	}
	req, with := api.VolumeRequest{Name: spec.Name, Project: spec.Project, Size: f.keepHomes}, spec
	with.Volumes = append(slices.Clone(spec.Volumes), api.VolumeMount{Name: req.Name, Mount: api.HomeMount})
	errs := toFlags(with.Validate())
	for _, e := range req.Validate() {
		errs = append(errs, api.FieldError{Field: "--keep-homes", Value: e.Value, Want: e.Want})
	}
	if len(errs) > 0 {
		return usage("the homes cannot be kept so", "Try: vcnctl reserve --help", errs...)
	}
	c, err := a.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Volume(ctx, req.Name, req.Project); err == nil {
		return &api.Problem{Status: 409, Code: api.CodeConflict, Detail: "there is a data volume " + req.Name + " already, and its homes may be those of other people",
			Next: fmt.Sprintf("For empty homes choose another NAME. To go on with these, replace --keep-homes by --volume %[1]s:/home, or in a file by home: {volume: %[1]s}", req.Name)}
	}
	if f.dryRun {
		a.note("the data volume %s of %s would be made for the homes", req.Name, req.Size)
		return a.reserveSpec(ctx, f, spec, set)
	}
	var booking error
	err = blueprint.WithVolume(ctx, c, req, client.NewKey(), func() error {
		booking = a.reserveSpec(ctx, f, with, set)
		return booking
	})
	var refused *api.Problem
	switch {
	case errors.Is(err, blueprint.ErrNoVolume) && errors.As(err, &refused):
		return refused
	case errors.Is(err, blueprint.ErrNoVolume):
		return err
	case !errors.Is(err, blueprint.ErrVolumeRemoved):
		a.note("the data volume %s of %s is made for the homes, and stays until somebody deletes it", req.Name, req.Size)
	}
	return booking
}
