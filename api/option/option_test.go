package option

import (
	"slices"
	"testing"

	"vcn/api"
)

func TestEachOptionIsDescribedOnce(t *testing.T) {
	seen := map[string]bool{}
	for _, o := range All() {
		for _, key := range []string{"flag " + o.Flag, "path " + o.Path, "input " + o.Input} {
			if seen[key] && key != "path " && key != "input " {
				t.Errorf("two options have the %s", key)
			}
			seen[key] = true
		}
		if o.Help+o.ChangeHelp == "" || !slices.Contains(Groups(), o.Group) {
			t.Errorf("--%s lacks a help or a group", o.Flag)
		}
		if o.Path+o.Input != "" && o.Label == "" {
			t.Errorf("--%s lacks a label", o.Flag)
		}
	}
}

func TestAWrongFieldBelongsToItsOption(t *testing.T) {
	for field, want := range map[string]string{
		"home": "home", "homeQuota": "home-quota", "homeBackups": "home-backups", "homeBackups.keep": "home-backups-keep", "slot": "start",
		"reach[0]": "reach", "reachFrom[1]": "reach-from", "workers[0].disks": "disks", "workers[0].devices.a100": "device",
		"volumes[1].mount": "volume", "users[0].keys[2]": "key", "users[3].name": "", "workers[1].cpus": "", "": "",
	} {
		if o, _ := OfField(field); o.Flag != want {
			t.Errorf("%q of a specification belongs to %q, want %q", field, o.Flag, want)
		}
	}
	for field, want := range map[string]string{
		"name": "rename", "for": "for", "reachFrom[0]": "reach-from", "workers.compute": "workers", "atEnd.warn[1]": "warn",
		"remove[0]": "remove", "removeVolumes[0]": "remove-volume", "users[0].name": "",
	} {
		if o, _ := OfChangeField(field); o.Flag != want {
			t.Errorf("%q of a change belongs to %q, want %q", field, o.Flag, want)
		}
	}
}

func TestAnEmptySpecificationHasNoWords(t *testing.T) {
	var spec api.Spec
	for _, o := range All() {
		if o.Value == nil {
			continue
		}
		if words := o.Value.Words(spec); words != nil {
			t.Errorf("--%s has the words %q in an empty specification", o.Flag, words)
		}
	}
}
