package webui

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/client"
)

// ownHomePrefix begins the name of the data volume that has a member's home in a project.
const ownHomePrefix = "home-"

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

// ownHome returns the visitor's home among a project's volumes, or nil. Forms of 0.4 named it after their blueprint.
func (v *visit) ownHome(volumes []api.Volume) *api.Volume {
	names := []string{v.nameFor(ownHomePrefix)}
	for _, entry := range blueprint.Catalogue() {
		if entry.Name != blueprint.CourseEntry {
			names = append(names, v.nameFor(entry.Name+"-"))
		}
	}
	for _, name := range names {
		for i, d := range volumes {
			hasName := d.Name == name || strings.TrimRight(d.Name, "0123456789") == name+"-"
			if hasName && v.owns(d) && canBeMounted(d) {
				return &volumes[i]
			}
		}
	}
	return nil
}

func (v *visit) owns(d api.Volume) bool { return d.Owner == cmp.Or(v.person().ID, v.Token.ID) }

func canBeMounted(d api.Volume) bool {
	return !d.Lost && d.State != api.VolumeDeleting && d.SnapshotOf == nil
}

// openOwnFiles leads to the visitor's files, and starts a frontend for them if none has them.
func openOwnFiles(w http.ResponseWriter, r *http.Request, v *visit) error {
	volumes, err := v.Volumes(r.Context(), v.Token.Project)
	if err != nil {
		return err
	}
	home := v.ownHome(volumes)
	if home == nil || v.Me == nil {
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "You have no home in this project yet.", Next: "Your first booking from the catalogue makes it."}
	}
	c, err := reachHome(r.Context(), v, *home)
	if err != nil {
		return err
	}
	http.Redirect(w, r, pathWorkspace+api.WorkspaceID(c.Course(), v.Me.Profile.Account)+"/files", http.StatusSeeOther)
	return nil
}

// reachHome returns the cluster that has a home, or else books an opening of the last one that had it.
func reachHome(ctx context.Context, v *visit, home api.Volume) (api.Reservation, error) {
	all, _, err := v.FindReservations(ctx, client.Find{Project: home.Project, All: true, Brief: true})
	if err != nil {
		return api.Reservation{}, err
	}
	all = slices.DeleteFunc(all, func(c api.Reservation) bool { return c.Spec.HomeVolume() != home.Name || c.End.Before(home.Created) })
	last := ""
	for _, c := range all {
		if usable(c) || c.State == api.StateProvisioning {
			return c, nil
		}
		if c.Opens == "" {
			last = c.ID
		}
	}
	if last != "" {
		opening, err := v.OpenCourse(ctx, last)
		if err == nil || problemOf(err).Status != http.StatusConflict {
			return opening, err
		}
	}
	// The state forgets a cluster a month after its end. The smallest one may also fit where an opening does not.
	return v.Reserve(ctx, api.Spec{Name: v.nameFor("files-"), Title: "My files", Project: home.Project, Slot: api.Slot{Start: api.StartAsap, For: "1h"},
		Workers: []api.WorkerGroup{{UpTo: 1}}, Rolls: []string{"slurm"}, Users: []api.User{{Name: v.Me.Profile.Account, Admin: true}},
		Volumes: []api.VolumeMount{{Name: home.Name, Mount: api.HomeMount}}}, "")
}
