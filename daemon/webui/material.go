package webui

import (
	"context"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/copies"
	"vcn/api/wording"
)

// materialBody is the page on which a teacher hands out material and collects work.
type materialBody struct {
	*workspaceVisit
	Volume       *api.Volume  // of the homes; nil for a visitor who cannot change the cluster
	Closed       []api.Volume // its snapshots that the cluster does not have
	Folder, From string       // as the form for collecting had them
	Wrong        *api.Problem
}

// When words a time for an option, which takes no markup.
func (b materialBody) When(t, now time.Time) string { return wording.Clock(t, b.Zone, now) }

func (s *Server) materialPage(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	return s.showMaterial(w, r, v, nil)
}

func (s *Server) showMaterial(w http.ResponseWriter, r *http.Request, v *workspaceVisit, wrong error) error {
	if _, err := v.running(); err != nil {
		return err
	}
	if !v.Admin {
		return &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: "Only teachers hand out material and collect work.", Next: "The material is among your files."}
	}
	b, status := materialBody{workspaceVisit: v, Folder: r.URL.Query().Get("path"), From: r.URL.Query().Get("homes")}, http.StatusOK
	if wrong != nil {
		b.Wrong = problemOf(wrong)
		status = b.Wrong.Status
	}
	if v.Who != nil && v.Who.Acts(v.Project) {
		if err := b.loadSnapshots(r.Context()); err != nil {
			return err
		}
	}
	return s.showIn(w, v, status, "material", "Material and work · "+v.Heading(), b)
}

func (b *materialBody) loadSnapshots(ctx context.Context) error {
	c, _, err := b.API.Reservation(ctx, b.Date.Reservation, 0, 0)
	i := slices.IndexFunc(c.Data, func(d api.ClusterData) bool { return d.Mount == api.HomeMount && d.Note == "" })
	if err != nil || i < 0 || !c.May.Change {
		return err
	}
	homes, err := b.API.Volume(ctx, c.Data[i].Name, c.Project)
	if err != nil {
		return err
	}
	all, err := b.Who.Volumes(ctx, c.Project)
	others := otherVolumes(c, all)
	b.Volume, b.Closed = &homes, slices.DeleteFunc(others, func(d api.Volume) bool { return !copies.IsSnapshot(d, homes) })
	slices.SortFunc(b.Closed, func(a, b api.Volume) int { return b.Created.Compare(a.Created) })
	return err
}

// materialForm opens the folder of material, or opens or closes a snapshot.
func (s *Server) materialForm(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	next := v.Base + "/material?date=" + date.Reservation
	switch name := r.PostFormValue("open"); {
	case name != "":
		_, err = v.API.Change(r.Context(), date.Reservation, api.Change{AddVolumes: []api.VolumeMount{{Name: name, Mount: "/snapshots/" + name, ReadOnly: true}}}, "")
	case r.PostForm.Has("close"):
		_, err = v.API.Change(r.Context(), date.Reservation, api.Change{RemoveVolumes: r.PostForm["close"]}, "")
	default:
		next, err = filesAddress(v, "", api.MaterialPath), v.API.MakeMaterial(r.Context(), date.Reservation, v.Account)
	}
	if err != nil {
		return s.showMaterial(w, r, v, err)
	}
	http.Redirect(w, r, next, http.StatusSeeOther)
	return nil
}

func (s *Server) collectForm(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	if err := s.passing("/files/collection", "path", "homes")(w, r, v); err != nil {
		return s.showMaterial(w, r, v, err)
	}
	return nil
}
