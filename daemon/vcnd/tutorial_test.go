package main

import (
	"errors"
	"testing"

	"vcn/test/tutorial"
)

func TestCommandsOfTheTutorialsAndOfTheReleasedManualParse(t *testing.T) {
	for _, args := range append(tutorial.Commands(t, "vcnd"), tutorial.Released.Commands("vcnd")...) {
		c, rest, err := root().Find(args)
		if err == nil {
			err = errors.Join(c.ParseFlags(rest), c.ValidateArgs(c.Flags().Args()), c.ValidateRequiredFlags())
		}
		if err != nil {
			t.Errorf("vcnd %q: %v", args, err)
		}
	}
}
