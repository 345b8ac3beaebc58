package webui

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
)

// "Keep the homes" puts them on a new data volume that has the cluster's name. If there is one of that name,
// the field "homes" has the choice: use:NAME for that one, or new:NAME-2. A choice counts only for the name
// that it was made for.

// keepHomes gives the specification its volume for the homes. It asks no host, so that a form that is sent twice
// asks for the same.
func (r *formReader) keepHomes(me api.Me, w *wanted) {
	if !r.Any("keephomes") || r.Any("keepas") || w.Name == "" {
		return
	}
	how, name, _ := strings.Cut(r.text("homes"), ":")
	if how != "new" || !strings.HasPrefix(name, w.Name+"-") {
		name = cmp.Or(r.text(homeNameField), w.Name)
	}
	if r.text("homes") != "use:"+w.Name {
		ofCatalogue := r.Short() != nil || r.Any(homeNameField) // the full form keeps that field
		personal := ofCatalogue && !r.isForGroup()
		w.NewVolume = &api.VolumeRequest{Name: name, Project: w.Project, Home: personal && me.ID != ""}
		w.Snapshots, w.Backups, w.HomeSnapshots, w.HomeBackups = w.HomeSnapshots, w.HomeBackups, nil, nil
	}
	w.Volumes = append(w.Volumes, api.VolumeMount{Name: name, Mount: api.HomeMount})
}

// asked returns the specification that hosts are asked about. It lacks the volume that does not exist yet.
func (w wanted) asked() api.Spec {
	s := w.Spec
	if w.NewVolume != nil {
		s.Volumes = slices.DeleteFunc(slices.Clone(s.Volumes), func(m api.VolumeMount) bool { return m.Name == w.NewVolume.Name })
		s.Home = w.NewVolume.Size // so that hosts and limits count its size
		s.HomeSnapshots, s.HomeBackups = w.Snapshots, w.Backups
	}
	return s
}

// forApproval returns a request whose booking makes the new volume, because the form is gone by then.
func (w wanted) forApproval(reason string) api.ApprovalRequest {
	req := api.ApprovalRequest{Spec: w.asked(), Reason: reason}
	if w.NewVolume != nil {
		req.Spec.AtEnd = new(*orNew(&req.Spec.AtEnd))
		req.Spec.AtEnd.KeepHomes, req.Home = w.NewVolume.Name, w.NewVolume.Home
	}
	return req
}

// scheduleNewVolume gives the new volume the schedules that the form has for the homes.
func (w wanted) scheduleNewVolume(ctx context.Context, v *visit) error {
	asked := func(s *api.Schedule) *api.VolumeSchedule {
		if s.Over(nil) == nil {
			return nil
		}
		return &api.VolumeSchedule{Every: s.Every, Keep: s.Keep}
	}
	ch := api.VolumeChange{Snapshots: asked(w.Snapshots), Backups: asked(w.Backups)}
	if ch == (api.VolumeChange{}) {
		return nil
	}
	_, err := v.ChangeVolume(ctx, w.NewVolume.Name, w.NewVolume.Project, ch)
	return err
}

// newVolumeCommands returns the commands that make the new volume.
func (w wanted) newVolumeCommands() []string {
	d := w.NewVolume
	project := flagWith("project", d.Project)
	create := slices.Concat([]string{"vcnctl", "volume", "create", d.Name, "--size", d.Size.String()}, project)
	if d.Home {
		create = append(create, "--home")
	}
	all := []string{command(create...)}
	schedule := func(verb string, s *api.Schedule) {
		if s = s.Over(nil); s != nil {
			all = append(all, command(append([]string{"vcnctl", "volume", verb, d.Name, "--every", s.Every, "--keep", strconv.Itoa(s.Keep)}, project...)...))
		}
	}
	schedule("snapshot", w.Snapshots)
	schedule("backup", w.Backups)
	return all
}

// oldHomes is a data volume that has the name of the cluster.
type oldHomes struct {
	api.Volume
	Free     string // a name for a new one
	Use, New bool   // what the form has chosen
}

// Open reports whether there is a choice to make. h may be nil.
func (h *oldHomes) Open() bool { return h != nil && !h.Use && !h.New }

// oldHomesOf returns the volume that the form has to ask about, or nil.
func oldHomesOf(ctx context.Context, v *visit, f reserveForm, w wanted) (*oldHomes, error) {
	if !f.Any("keephomes") || f.Any("keepas", homeNameField) {
		return nil, nil
	}
	all, err := v.Volumes(ctx, w.Project)
	named := func(name string) int {
		return slices.IndexFunc(all, func(d api.Volume) bool { return d.Name == name && d.State != api.VolumeDeleting })
	}
	if err != nil || named(w.Name) < 0 {
		return nil, err
	}
	h := &oldHomes{Volume: all[named(w.Name)], Free: w.Name, Use: w.NewVolume == nil}
	for n := 2; named(h.Free) >= 0; n++ {
		h.Free = fmt.Sprintf("%s-%d", w.Name, n)
	}
	h.New = w.NewVolume != nil && w.NewVolume.Name == h.Free
	return h, nil
}
