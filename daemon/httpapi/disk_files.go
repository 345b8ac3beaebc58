package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s linkRoutes) registerFileAccess() {
	add(s, operation("listMyFiles", http.MethodGet, api.PathMyFiles, "The data volumes on which the person has files",
		"In all projects: the person's homes, volumes of the project that the person has made, and those of clusters in which the person had an account. "+
			"A snapshot is listed only while the person has it open.",
		200, caller.BePerson), s.listMyFiles)
	add(s, repeats(always, operation("openVolume", http.MethodPost, api.PathVolumes+"/{id}/open", "Start access to the caller's files on a data volume",
		"If a cluster has the volume and an account of the caller, the answer is that one. Otherwise the smallest frontend starts, free of charge, with only that account, "+
			"no open ports, and no more reach than the volume's last cluster. A snapshot is read-only. It ends when it is idle, or when a booking needs the volume. "+
			"It replaces the caller's earlier access; while a transfer moves there, the answer is 409 with the kind busy.",
		200, caller.Book, http.StatusNotFound, http.StatusConflict)), s.openVolume)
}

func (s linkRoutes) listMyFiles(ctx context.Context, _ *nothing) (*listOf[api.OwnFiles], error) {
	v := s.cfg.State.View()
	return listAt(v.Index(), s.presenter(v).For(callerOf(ctx)).OwnFiles(callerOf(ctx).Person)), nil
}

func (s linkRoutes) openVolume(ctx context.Context, in *FindIn) (*oneOf[api.OpenedFiles], error) {
	who := callerOf(ctx)
	d, err := ownedVolumes.find(s.cfg.State.View(), who, *in)
	if err != nil {
		return nil, err
	}
	if who.Person == "" {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "this token is no person's, so no account on the data volume is its own", "").
			Advise(wording.Run("log in as a person", "login URL"), wording.Run("or name a cluster that had its homes there", "series open CLUSTER"))
	}
	r, _, err := s.control.OpenFiles(ctx, who, d.ID, "")
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	return &oneOf[api.OpenedFiles]{at(v.Index()), s.presenter(v).For(who).OpenedFiles(r, &d, who.Person)}, nil
}

// homesWithoutCourse returns the homes of a cluster that is no course, for which access to files takes the place of an opening.
func homesWithoutCourse(v *fsm.View, course string) (volume string, ok bool) {
	c := v.Course(course)
	if c.Homes == nil || c.HasOpenings() {
		return "", false
	}
	return c.Homes.ID, true
}

// endedFileAccess says why an access to files is over.
func endedFileAccess(r *model.Reservation) *api.Problem {
	return newProblem(http.StatusNotFound, api.CodeNotFound, "this access to files has ended: "+r.Message, "").
		Advise(wording.Run("the files stay on their volume. To reach them again", "volume open "+r.Files.Volume))
}
