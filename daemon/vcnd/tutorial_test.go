package main

import (
	"errors"
	"testing"

	"vcn/test/tutorial"
)

func TestCommandsOfTheTutorialsParse(t *testing.T) {
	for _, args := range tutorial.Commands(t, "vcnd") {
		c, rest, err := root().Find(args)
		if err == nil {
			err = errors.Join(c.ParseFlags(rest), c.ValidateArgs(c.Flags().Args()), c.ValidateRequiredFlags())
		}
		if err != nil {
			t.Errorf("vcnd %q: %v", args, err)
		}
	}
}
