package present

import (
	"vcn/api"
	"vcn/internal/caller"
)

// hidesPeople reports whether the reader may not know who is in the courses of a project.
func (pr *Presenter) hidesPeople(project string) bool {
	return pr.reader != nil && !pr.reader.May(caller.ReadPeople, project)
}

// withoutPeople returns accounts as a viewer sees them. It leaves out those from lists, because they are named after
// their people. Keys lose their comments, which are often addresses.
func withoutPeople(users []api.User) []api.User {
	out := []api.User{}
	for _, u := range users {
		if u.Person != (api.Identity{}) && u.Member == "" {
			continue
		}
		keys := []string{}
		for _, k := range u.Keys {
			keys = append(keys, api.KeyWithoutComment(k))
		}
		u.Person, u.Keys = api.Identity{}, keys
		out = append(out, u)
	}
	return out
}
