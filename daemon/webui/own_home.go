package webui

import (
	"fmt"
	"strings"

	"vcn/api"
)

// newHomePrefix begins the name that a form gives to a new home.
const newHomePrefix = "home-"

// nameFor returns a valid name that ends with the visitor's account, and has room for a number.
func (v *visit) nameFor(prefix string) string {
	name := prefix + v.person().Profile.Account
	return strings.TrimRight(strings.ReplaceAll(name[:min(len(name), api.NameSizeMax-len("-999"))], "_", "-"), "-")
}

// numbered returns the first of name, name-2, name-3 … that is not taken.
func numbered(name string, taken map[string]bool) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = fmt.Sprintf("%s-%d", name, n)
	}
	return free
}

func canBeMounted(d api.Volume) bool {
	return !d.Lost && d.State != api.VolumeDeleting && d.SnapshotOf == nil
}
