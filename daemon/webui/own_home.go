package webui

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/client"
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
