package webui

import (
	"cmp"
	"net/http"
	"slices"

	"vcn/api"
)

// toProject is the value of the field "to" that gives a home to its project. No person has such an id.
const toProject = "project"

// Decides reports whether a volume is the visitor's to delete, roll back or hand over, as far as its person goes.
// person is empty for a volume of the project.
func (v *visit) Decides(project, person string) bool {
	return person == "" || person == v.person().ID || v.Operator() || v.role(project).Includes(api.RoleManager)
}

// Reads reports whether the visitor may mount and copy a volume, as far as its person goes.
func (v *visit) Reads(project, person string, shared bool) bool {
	return shared || v.Decides(project, person)
}

// Erases reports whether the visitor may erase a volume with its backups.
func (v *visit) Erases(project, person string) bool {
	isOwn := person != "" && person == v.person().ID
	return v.Manages(project) || isOwn && v.Acts(project)
}

// Controls reports whether the visitor may do all to a cluster that members may, and no private home there restricts them.
func (v *visit) Controls(c api.Reservation) bool { return c.May.Change }

// forControllers refuses a page that consists of such actions.
func (v *visit) forControllers(c api.Reservation) error {
	return v.forMembers(c.Project)
}

// readable returns the volumes that the visitor may mount.
func (v *visit) readable(volumes []api.Volume) []api.Volume {
	return slices.DeleteFunc(slices.Clone(volumes), func(d api.Volume) bool { return !v.Reads(d.Project, d.Person, d.Shared) })
}

// mayMountAll reports whether the visitor may mount all those of a project's volumes that a cluster has.
func (v *visit) mayMountAll(c api.Reservation, volumes []api.Volume) bool {
	return !slices.ContainsFunc(volumes, func(d api.Volume) bool { return isUsedBy(d, c) && !v.Reads(d.Project, d.Person, d.Shared) })
}

// ownHome returns the visitor's home among a project's volumes, or nil. Of several it takes the oldest that the visitor has made.
func (v *visit) ownHome(volumes []api.Volume) *api.Volume {
	homes := slices.DeleteFunc(slices.Clone(volumes), func(d api.Volume) bool { return !v.isOwnHome(d) || !canBeMounted(d) })
	if len(homes) == 0 {
		return nil
	}
	slices.SortStableFunc(homes, func(a, b api.Volume) int { return a.Created.Compare(b.Created) })
	return &homes[max(slices.IndexFunc(homes, v.hasMade), 0)]
}

func (v *visit) isOwnHome(d api.Volume) bool {
	if v.Me == nil { // a token is nobody, and goes on with the volume that its first form has made
		return v.hasMade(d) && d.Person == "" && d.Name == v.nameFor(newHomePrefix)
	}
	return d.Person == v.Me.ID
}

func (v *visit) hasMade(d api.Volume) bool { return d.Owner == cmp.Or(v.person().ID, v.Token.ID) }

func volumeHomeRoutes(one formPage[volumeBody]) {
	one.form("/volumes/{id}/share", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.ShareVolume(r.Context(), d.ID, "")
	}))
	one.form("/volumes/{id}/unshare", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.UnshareVolume(r.Context(), d.ID, "")
	}))
	one.form("/volumes/{id}/hand-over", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		req := api.HandOver{To: typedIn(r, "to")}
		if req.To == toProject {
			req = api.HandOver{ToProject: true}
		}
		return v.HandOverVolume(r.Context(), d.ID, "", req)
	}))
}

// receivers returns those to whom the visitor can hand a volume over. The page does without them if the list cannot be had.
func receivers(r *http.Request, v *visit, b volumeBody) (all []choice) {
	if b.OfCluster() || b.SnapshotOf != nil {
		return nil
	}
	if !v.Erases(b.Project, b.Person) { // the same people hand it over
		return nil
	}
	members, _ := v.Members(r.Context(), b.Project)
	for _, m := range members {
		if m.ID != b.Person && m.Role.Includes(api.RoleMember) {
			all = append(all, choice{m.ID, cmp.Or(m.Name, m.Subject)})
		}
	}
	if b.Person != "" {
		all = append(all, choice{toProject, "The project: every member can read and delete it"})
	}
	return all
}
