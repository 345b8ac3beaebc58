package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/cli/rolldir"
)

// rollCheckMax bounds the wait for hosts in roll check, which works without them.
const rollCheckMax = 30 * time.Second

// checkPackages has a host check the packages of a roll, and adds what it says to the roll's notes.
// Only a fault of the roll is an error.
func (a *app) checkPackages(ctx context.Context, r *rolldir.Roll) error {
	limited, cancel := context.WithTimeout(ctx, rollCheckMax)
	defer cancel()
	defer a.patience("the check of its packages")()
	c, err := a.connect(limited)
	var checked api.Roll
	if err == nil {
		defer c.Close()
		checked, err = c.CheckRoll(limited, r.Archive)
	}
	p, refused := errors.AsType[*api.Problem](err)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case c != nil && refused && p.Code == api.CodeInvalid && len(p.Errors) > 0:
		return err
	case err != nil:
		why, _, _ := strings.Cut(err.Error(), "\n")
		checked.Notes = []string{"Its packages are not checked, because that needs a host: " + why}
	}
	addNotes(r, checked.Notes)
	return nil
}

// addNotes adds those of a host's notes that a roll lacks.
func addNotes(r *rolldir.Roll, notes []string) {
	for _, note := range notes {
		if !slices.Contains(r.Notes, note) {
			r.Notes = append(r.Notes, note)
		}
	}
}

// imagesEnded shows people what the scripts of images have printed, and returns the first failure.
func (a *app) imagesEnded(images []api.Image) error {
	var outputs []string
	appliances := map[string][]string{}
	for _, m := range images {
		if m.Output != "" && !slices.Contains(outputs, m.Output) {
			outputs = append(outputs, m.Output)
		}
		appliances[m.Output] = append(appliances[m.Output], m.Appliance)
	}
	for _, text := range outputs {
		if a.flags.output == outputTable {
			fmt.Fprintf(a.stdout, "\nThe scripts of %s printed:\n  %s\n", strings.Join(appliances[text], " and "), strings.ReplaceAll(printable(text), "\n", "\n  "))
		}
	}
	i := slices.IndexFunc(images, func(m api.Image) bool { return m.State == "failed" })
	if i < 0 {
		return nil
	}
	next := "If a roll is at fault, correct it, raise its version, and add it again: vcnctl roll add DIR"
	if a.operator {
		next = "See what happened: vcnctl events"
	}
	return &api.Problem{Status: 500, Code: api.CodeInternal, Detail: fmt.Sprintf("the image of %s failed: %s", images[i].Appliance, images[i].Message), Next: next}
}
