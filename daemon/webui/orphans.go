package webui

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

// orphanList is what former members of a project still own, as pages/shared/orphans.html shows it.
type orphanList struct {
	Project   string
	Rows      []orphanRow
	More      int // how many the page leaves out
	Receivers []choice
	Back      string // the page to which a hand-over leads
}

type orphanRow struct{ api.Orphan }

// Page returns the address of the orphan's own page.
func (o orphanRow) Page() string {
	switch o.Kind {
	case api.OrphanVolume:
		return "/volumes/" + url.PathEscape(o.ID)
	case api.OrphanSeries:
		return "/courses/" + url.PathEscape(o.ID)
	}
	return "/clusters/" + url.PathEscape(o.ID)
}

// Noun returns what the pages call the orphan's kind.
func (o orphanRow) Noun() string {
	if o.Kind == api.OrphanSeries {
		return "course"
	}
	return o.Kind
}

// orphansShownMax bounds the list on a project's page. Each row has a list of all members.
const orphansShownMax = 50

// orphansAddress returns the address of the list on a project's page.
func orphansAddress(project string) string {
	return "/projects/" + url.PathEscape(project) + "#orphans"
}

// loadOrphans returns the first orphans of a project. The list is empty unless the visitor manages the project.
func loadOrphans(ctx context.Context, v *visit, project string, shownMax int, back string) (orphanList, error) {
	l := orphanList{Project: project, Back: back}
	if !v.Manages(project) {
		return l, nil
	}
	all, err := v.Orphans(ctx, project)
	if err != nil || len(all) == 0 {
		return l, err
	}
	// A cluster can go only to somebody who may mount its volumes, so those come first.
	slices.SortStableFunc(all, func(a, b api.Orphan) int { return trueFirst(a.Kind == api.OrphanVolume, b.Kind == api.OrphanVolume) })
	l.More = max(len(all)-shownMax, 0)
	for _, o := range all[:len(all)-l.More] {
		l.Rows = append(l.Rows, orphanRow{o})
	}
	members, err := v.Members(ctx, project)
	l.Receivers = append(possibleOwners(members), projectAsOwner)
	return l, err
}

// handOverOrphan hands over a row of the list. The project's page shows a refusal.
func (s *Server) handOverOrphan(w http.ResponseWriter, r *http.Request, v *visit) (err error) {
	ctx, id, project := r.Context(), typedIn(r, "id"), r.PathValue("name")
	if typedIn(r, "kind") == api.OrphanVolume {
		_, err = v.HandOverVolume(ctx, id, project, handOverTo(typedIn(r, "to")))
	} else {
		_, err = v.HandOverCourse(ctx, id, project, handOverTo(typedIn(r, "to")))
	}
	if err != nil {
		return s.showProject(w, r, v, problemOf(err))
	}
	http.Redirect(w, r, localPath(typedIn(r, "back"))+"#orphans", http.StatusSeeOther)
	return nil
}

// orphanTasks returns a line of the operator's list of things to do for each project that has orphans.
func orphanTasks(all []api.Orphan) (tasks []siteTask) {
	var projects []string
	perProject := map[string]int{}
	for _, o := range all {
		if perProject[o.Project]++; perProject[o.Project] == 1 {
			projects = append(projects, o.Project)
		}
	}
	slices.Sort(projects)
	for _, p := range projects {
		tasks = append(tasks, siteTask{"Owner", "", "Former members of " + p + " still own " + count(perProject[p], "item"), "Hand over", orphansAddress(p)})
	}
	return tasks
}
