package cli

import (
	"errors"
	"testing"

	"vcn/cli/app"
	"vcn/test/tutorial"
)

func TestCommandsOfTheTutorialsAndOfTheReleasedManualParse(t *testing.T) {
	for _, args := range append(tutorial.Commands(t, "vcnctl"), tutorial.Released.Commands("vcnctl")...) {
		c, rest, err := rootCommand(&app.App{}).Find(args)
		if err == nil {
			err = errors.Join(c.ParseFlags(rest), c.ValidateArgs(c.Flags().Args()), c.ValidateRequiredFlags())
		}
		if err != nil {
			t.Errorf("vcnctl %q: %v", args, err)
		}
	}
}
