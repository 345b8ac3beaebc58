package control_test

import (
	"slices"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

func TestAccountsComeAndGoInEveryState(t *testing.T) {
	for _, state := range []string{"waitlisted", "booked", "provisioning", "active", "parked", "kept"} {
		t.Run(state, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			id := inState(t, r, state)
			first := booked(t, r, id).Users[0]
			mustChange(t, r, id, api.Change{Users: []api.User{{Name: "carol", Keys: first.Keys}}})
			now := mustChange(t, r, id, api.Change{Users: []api.User{{Name: "dave", Keys: first.Keys, Admin: true}}, RemoveUsers: []string{"carol"}})
			carol, dave := account(now, "carol"), account(now, "dave")
			if !carol.Gone || dave.Gone || !dave.Admin || dave.UID == carol.UID || account(now, first.Name).UID != first.UID {
				t.Errorf("the accounts are %+v", now.Users)
			}
			if key := now.Secrets["users/key/dave"]; (state == "provisioning" || state == "active") && len(key) == 0 {
				t.Error("dave has no key between the nodes")
			}
		})
	}
}

func account(r *model.Reservation, name string) model.User {
	i := slices.IndexFunc(r.Users, func(u model.User) bool { return u.Name == name })
	if i < 0 {
		return model.User{}
	}
	return r.Users[i]
}
