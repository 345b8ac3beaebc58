package reservation

import (
	"context"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
)

// memberFlags name the members of a project who get accounts in a cluster.
type memberFlags struct {
	names []string
	all   bool
}

func (f *memberFlags) register(fl *pflag.FlagSet) {
	fl.StringSliceVar(&f.names, "members", nil, helpOf("members"))
	fl.BoolVar(&f.all, "all-members", false, helpOf("all-members"))
}

func (f memberFlags) given() bool { return len(f.names) > 0 || f.all }

// with returns accounts, and those of the named members. Whoever reserves and is named keeps sudo, and
// gets the keys of the profile.
func (f memberFlags) with(users []api.User) []api.User {
	for _, name := range f.names {
		if i := userNamed(users, name); i >= 0 {
			users[i].Keys = nil
		} else {
			users = append(users, api.User{Name: name})
		}
	}
	return users
}

// addMembers gives members accounts in a cluster.
func addMembers(ctx context.Context, a *app.App, f userFlags, ref string) error {
	switch {
	case f.codes || f.newCodes || f.list != "" || len(f.keys) > 0:
		return app.Usage("--members and --all-members exclude --key, --codes and --users", "The keys of members are those of their profiles")
	case f.links:
		return app.Usage("--members and --all-members exclude --links", "Members open their accounts with their login")
	case f.admin && len(f.members.names) == 0:
		return app.Usage("--admin is for members by their names", "Name those who may use sudo: --members NAMES --admin")
	}
	return changeUsers(ctx, a, f, ref, func(had []api.User) (api.Change, error) {
		var ch api.Change
		for _, u := range f.members.with(nil) {
			if j := userNamed(had, u.Name); j >= 0 && had[j].Member == "" {
				return ch, accountExists(ref, u.Name)
			}
			if u.Admin = f.admin; f.adminGiven { // an account that exists gets it too
				ch.Users = append(ch.Users, u)
			} else {
				ch.AddUsers = append(ch.AddUsers, u)
			}
		}
		if f.members.all {
			ch.AllMembers = new(true)
		}
		return ch, nil
	})
}
