package cli

import (
	"errors"
	"testing"

	"vcn/cli/app"
	"vcn/test/tutorial"
)

func TestCommandsOfTheTutorialsParse(t *testing.T) {
	for _, args := range tutorial.Commands(t, "vcnctl") {
		c, rest, err := rootCommand(&app.App{}).Find(args)
		if err == nil {
			err = errors.Join(c.ParseFlags(rest), c.ValidateArgs(c.Flags().Args()), c.ValidateRequiredFlags())
		}
		if err != nil {
			t.Errorf("vcnctl %q: %v", args, err)
		}
	}
}
