package webui

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
)

// imageRow is an image in the list.
type imageRow struct {
	api.Image
	Removable bool // it is imported, and the visitor may remove it
}

// Failed reports whether the last build has failed, also while the next one runs.
func (i imageRow) Failed() bool { return !i.Removed && (i.State == "failed" || i.Failure != "") }

// Cause is the first line of why the last build has failed.
func (i imageRow) Cause() string {
	line, _, _ := strings.Cut(cmp.Or(i.Failure, i.Message), "\n")
	return line
}

// Log is what the builder has said beside the cause.
func (i imageRow) Log() string {
	_, rest, _ := strings.Cut(i.Message, "\n")
	return rest
}

func (i imageRow) rank() int {
	switch {
	case i.Failed():
		return 0
	case i.Removed:
		return 3
	case i.State == "ready":
		return 2
	}
	return 1
}

func (s *Server) imagesPage(mux *http.ServeMux) formPage[[]imageRow] {
	return formPage[[]imageRow]{s, mux, "images", "images", titled[[]imageRow]("Images"), loadImages}
}

func (s *Server) imageRoutes(mux *http.ServeMux) {
	p := s.imagesPage(mux)
	p.follow("/images")
	p.form("/images/remove", removeImageForm)
	p.form("/images", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		names := func(field string) []string { return strings.Fields(strings.ReplaceAll(typedIn(r, field), ",", " ")) }
		_, err := v.BuildImages(r.Context(), api.ImageRequest{OS: typedIn(r, "os"), Rolls: names("rolls"), Packages: names("packages"), Appliances: names("appliances"), Fresh: typedIn(r, "fresh") != ""})
		return "/images", err
	})
}

func loadImages(r *http.Request, v *visit) (rows []imageRow, err error) {
	list, err := v.ListImages(r.Context())
	for _, i := range list {
		rows = append(rows, imageRow{i, mayRemove(r.Context(), v, i)})
	}
	slices.SortStableFunc(rows, func(a, b imageRow) int { return a.rank() - b.rank() })
	return rows, err
}

// mayRemove reports whether the visitor may remove an image. Images have no field May, so it asks the leader.
func mayRemove(ctx context.Context, v *visit, i api.Image) bool {
	if i.Imported == nil || !v.Books() {
		return false
	}
	which := api.ImageImport{Name: i.Imported.Name, Project: i.Imported.Project, All: i.Imported.Project == ""}
	return lackedRight(ctx, func(ctx context.Context) error { return v.RemoveImage(ctx, which) }) == nil
}
