package reservation

import (
	"errors"
	"testing"

	"vcn/api"
	"vcn/cli/app"
)

func TestARefusalNamesWhatWasTyped(t *testing.T) {
	refusal := func() error {
		return api.Invalid("", []api.FieldError{{Field: "project", Want: "the project that this is for"}})
	}
	for _, c := range []struct{ file, output, want string }{
		{"", app.OutputTable, "--project"}, {"farm.yaml", app.OutputTable, "project"}, {"", "json", "project"},
	} {
		a := &app.App{}
		a.Flags.Output = c.output
		var p *api.Problem
		if err := inFlags(a, specFlags{file: c.file}, refusal()); !errors.As(err, &p) || p.Errors[0].Field != c.want {
			t.Errorf("with the file %q and the output %s the refusal is %v, want %s", c.file, c.output, err, c.want)
		}
	}
	if err := inFlags(&app.App{}, specFlags{}, nil); err != nil {
		t.Errorf("no refusal became %v", err)
	}
}

// TestWhoeverCallsHasAnAccountOnTheCluster also as root, which no cluster takes, and
// where the environment does not say who it is.
func TestWhoeverCallsHasAnAccountOnTheCluster(t *testing.T) {
	for env, want := range map[string]string{"alice": "alice", "root": "owner"} {
		a := &app.App{Getenv: func(string) string { return env }}
		if got := account(a); got != want {
			t.Errorf("USER=%s: %s, want %s", env, got, want)
		}
	}
	if account(&app.App{Getenv: func(string) string { return "" }}) == "" {
		t.Error("without USER there is no name")
	}
}
