package api

import (
	"slices"
	"testing"
)

func TestHomesThatCannotBeAreRefused(t *testing.T) {
	keep := &AtEnd{KeepHomes: "thesis"}
	for name, c := range map[string]struct {
		spec  Spec
		field string
	}{
		"a tiny quota":     {Spec{HomeQuota: KiB}, "homeQuota"},
		"a bad name":       {Spec{AtEnd: &AtEnd{KeepHomes: "My Homes"}}, "atEnd.keepHomes"},
		"a series":         {Spec{AtEnd: keep, Slot: Slot{Repeat: "FREQ=DAILY;COUNT=2"}}, "atEnd.keepHomes"},
		"each":             {Spec{AtEnd: keep, Each: []User{{Name: "bob"}}}, "atEnd.keepHomes"},
		"homes on another": {Spec{AtEnd: keep, Volumes: []VolumeMount{{Name: "course", Mount: HomeMount}}}, "atEnd.keepHomes"},
		"a name in use":    {Spec{AtEnd: keep, Volumes: []VolumeMount{{Name: "thesis", Mount: "/data"}}}, "atEnd.keepHomes"},
	} {
		if errs := c.spec.Defaults().Validate(); !slices.ContainsFunc(errs, func(e FieldError) bool { return e.Field == c.field }) {
			t.Errorf("%s: %v, want an error of %s", name, errs, c.field)
		}
	}
}
