package reservation

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/option"
	"vcn/cli/app"
)

// sampleOf returns a value that an option's flag takes.
func sampleOf(t *testing.T, o option.Option) string {
	for _, value := range []string{"2", "2GiB", "true", "a100=2", "iops=500", "data:/data"} {
		var f specFlags
		c := &cobra.Command{}
		f.register(c)
		if c.Flags().Set(o.Flag, value) == nil {
			return value
		}
	}
	t.Fatalf("--%s takes no sample", o.Flag)
	return ""
}

// hasField reports whether the JSON of a request has the last key of a path, with a value.
func hasField(t *testing.T, request any, path string) bool {
	text, err := json.Marshal(request)
	if err != nil {
		t.Fatal(err)
	}
	key := path[strings.LastIndex(path, ".")+1:]
	return regexp.MustCompile(`"` + key + `":[\[{"]*(2|true|a100|iops|name|debian)`).Match(text)
}

func TestEachFlagOfTheTableFillsTheFieldThatItsRowNames(t *testing.T) {
	for _, o := range option.All() {
		if o.Value == nil {
			continue
		}
		var f specFlags
		c := &cobra.Command{}
		f.register(c)
		if err := c.Flags().Set(o.Flag, sampleOf(t, o)); err != nil {
			t.Fatal(err)
		}
		var spec api.Spec
		if optionsIn(c.Flags()).overlay(&spec, f.given); !hasField(t, spec, o.Path) {
			t.Errorf("--%s does not fill %s: %+v", o.Flag, o.Path, spec)
		}
	}
}

func TestEachFlagOfAChangeIsSentAndCanBeProposed(t *testing.T) {
	for _, o := range option.All() {
		if o.Value == nil || o.ChangeHelp == "" || o.Under("workers") { // the tests of scripts have those that name a group
			continue
		}
		var f changeFlags
		c := &cobra.Command{}
		f.registerOptions(c.Flags())
		if err := c.Flags().Set(o.Flag, sampleOf(t, o)); err != nil {
			t.Fatal(err)
		}
		var ch api.Change
		if f.addOptions(&ch, optionsIn(c.Flags())); !hasField(t, ch, o.Path) {
			t.Errorf("change --%s does not fill %s; does its row lack inChange?", o.Flag, o.Path)
		}
		if args := strings.Join(changeArgs(ch), " "); !strings.Contains(args, "--"+o.Flag+" ") {
			t.Errorf("the change of --%s is proposed as %q", o.Flag, args)
		}
	}
}

func TestAnErrorOfAChangeNamesAFlagThatExists(t *testing.T) {
	c := ChangeCommand(&app.App{})
	for field, want := range map[string]string{
		"reachFrom[0]": "--reach-from", "homeSnapshots.keep": "--home-snapshots-keep", "frontend.limits.iops": "--frontend-limits iops",
		"shapes.big.limits.netRate": "--limits netRate", "shapes.big.cpus": "--shape", "addGroups[0].count": "--add-group count", "deadline": "--deadline",
	} {
		got := flagOfChangeField(field)
		if name := strings.Fields(got)[0][2:]; got != want || c.Flags().Lookup(name) == nil {
			t.Errorf("%s is blamed on %s, want %s", field, got, want)
		}
	}
}
