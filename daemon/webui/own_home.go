package webui

import (
	"fmt"
	"slices"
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

// mountable returns the volumes that the visitor may mount.
func mountable(volumes []api.Volume) []api.Volume {
	return slices.DeleteFunc(slices.Clone(volumes), func(d api.Volume) bool { return !d.May.Mount })
}

// ownHome returns the visitor's home among a project's volumes, or nil. Of several it takes the one with the name that
// forms give to a first home, or else the oldest. So a home that was handed over does not displace the visitor's own.
func (v *visit) ownHome(volumes []api.Volume) *api.Volume {
	homes := slices.DeleteFunc(mountable(volumes), func(d api.Volume) bool { return !v.isOwnHome(d) || !canBeMounted(d) })
	if len(homes) == 0 {
		return nil
	}
	slices.SortStableFunc(homes, func(a, b api.Volume) int { return a.Created.Compare(b.Created) })
	return &homes[max(slices.IndexFunc(homes, v.hasHomeName), 0)]
}

func (v *visit) isOwnHome(d api.Volume) bool {
	if v.Me == nil { // a token has no home, and goes on with the volume that its first form has made
		return d.Owner == v.Token.ID && v.hasHomeName(d)
	}
	return d.Person == v.Me.ID
}

func (v *visit) hasHomeName(d api.Volume) bool { return d.Name == v.nameFor(newHomePrefix) }
