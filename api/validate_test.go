package api

import (
	"slices"
	"strings"
	"testing"
)

func TestIsAccountNameAgreesWithUserShape(t *testing.T) {
	names := []string{"", strings.Repeat("a", 31), strings.Repeat("a", 32), "ä", "aä"}
	for c := range 256 {
		one := string([]byte{byte(c)})
		names = append(names, one, "a"+one, one+"a", "a"+one+"a")
	}
	for _, name := range names {
		if got, want := isAccountName(name), userShape.MatchString(name); got != want {
			t.Errorf("isAccountName(%q) = %t, want %t", name, got, want)
		}
	}
}

func TestValidateChangedChecksKeysThatAreNotStored(t *testing.T) {
	stored := Spec{Users: []User{{Name: "ana", Keys: []string{"stored"}}, {Name: "ben", Keys: []string{"stored"}}}}
	changed := Spec{Users: []User{stored.Users[0], {Name: "ben", Keys: []string{"stored", "other"}}, {Name: "cleo", Keys: []string{"stored"}}}}
	var got []string
	for _, e := range changed.ValidateChanged(stored) {
		if strings.HasPrefix(e.Field, "users") {
			got = append(got, e.Field)
		}
	}
	if want := []string{"users[1].keys[0]", "users[1].keys[1]", "users[2].keys[0]"}; !slices.Equal(got, want) {
		t.Errorf("the wrong fields are %q, want %q", got, want)
	}
}

func TestValidateChangedFindsANameThatAStoredAccountHas(t *testing.T) {
	ana, otherAna := User{Name: "ana"}, User{Name: "ana", Admin: true}
	for _, users := range [][]User{{ana, otherAna}, {otherAna, ana}} {
		errs := Spec{Users: users}.ValidateChanged(Spec{Users: []User{ana}})
		if !slices.ContainsFunc(errs, func(e FieldError) bool { return e.Field == "users[1].name" }) {
			t.Errorf("the second account of %v is accepted: %v", users, errs)
		}
	}
}

func TestOnlyNewDisksMustConsistOfWholeBlocks(t *testing.T) {
	odd := 1300001 * KiB
	for _, errs := range [][]FieldError{VolumeRequest{Name: "data", Size: odd}.Validate(), VolumeChange{Size: &odd}.Validate()} {
		if len(errs) != 1 || errs[0].Want != "a multiple of 4KiB, such as 1270MiB" {
			t.Errorf("the errors are %v", errs)
		}
	}
	booked := Spec{Name: "lab", Slot: Slot{Start: "asap", For: "1h"}, Workers: []WorkerGroup{{Count: 1}}, Rolls: []string{"slurm"}, Home: odd}.Defaults()
	if errs := booked.ValidateBooked(); len(errs) > 0 {
		t.Errorf("an existing reservation has the errors %v", errs)
	}
}
