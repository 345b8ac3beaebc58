package cli

import (
	"net/http"

	"vcn/api"
)

// volumeRoutes has one data volume at a time.
func (f *fakeAPI) volumeRoutes(m *http.ServeMux) {
	v := &f.calendar.volume
	known := func(h func(w http.ResponseWriter, r *http.Request)) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if ref := r.PathValue("ref"); v.Name == "" || ref != v.Name && ref != v.ID {
				fakeProblem(w, 404, api.CodeNotFound, "there is no data volume "+r.PathValue("ref"), "vcnctl volume list shows those there are")
				return
			}
			h(w, r)
		}
	}
	m.HandleFunc("GET "+api.PathVolumes, func(w http.ResponseWriter, r *http.Request) {
		list := api.List[api.Volume]{Items: []api.Volume{}}
		if v.Name != "" {
			list.Items = append(list.Items, *v)
		}
		fakeAnswer(w, 200, list)
	})
	m.HandleFunc("POST "+api.PathVolumes, func(w http.ResponseWriter, r *http.Request) {
		var req api.VolumeRequest
		if !fakeRead(w, r, &req) || fakeInvalid(w, req.Validate()) {
			return
		}
		if req.From != "" {
			if req.From != v.Name {
				fakeProblem(w, 422, api.CodeInvalid, "there is no such data volume", "")
				return
			}
			made := *v // and forgotten
			made.Name = req.Name
			fakeAnswer(w, 201, made)
			return
		}
		*v = api.Volume{ID: "dv-1", Name: req.Name, Project: "studio", Size: req.Size, SizeBytes: int64(req.Size), Host: "h3", State: api.VolumeFree, Created: fakeNow,
			Safety: api.Safety{Copies: 1},
			Uses:   []api.VolumeUse{{ID: "r1", Name: "monday", State: api.StateBooked, Start: fakeNow.AddDate(0, 0, 1), End: fakeNow.AddDate(0, 0, 2)}}}
		if at, _ := api.VolumeExpiry(req.For, req.Expires, fakeNow); !at.IsZero() {
			v.Expires = &at
		}
		fakeAnswer(w, 201, v)
	})
	m.HandleFunc("GET "+api.PathVolumes+"/{ref}", known(func(w http.ResponseWriter, r *http.Request) { fakeAnswer(w, 200, v) }))
	m.HandleFunc("PATCH "+api.PathVolumes+"/{ref}", known(func(w http.ResponseWriter, r *http.Request) {
		var ch api.VolumeChange
		if !fakeRead(w, r, &ch) || fakeInvalid(w, ch.Validate()) {
			return
		}
		if ch.Size != nil {
			v.Size, v.State, v.Reservation = *ch.Size, api.VolumeUsed, "monday" // which has begun by now
			v.NeedsRestart = true
		}
		if ch.Expires != nil && *ch.Expires == api.ExpiresNever {
			v.Expires = nil
		}
		fakeAnswer(w, 200, v)
	}))
	m.HandleFunc("POST "+api.PathVolumes+"/{ref}/move", known(func(w http.ResponseWriter, r *http.Request) {
		var req api.VolumeMove
		if fakeRead(w, r, &req) {
			begun := *v
			begun.Transfer = &api.Transfer{Kind: "move", To: req.To, Began: fakeNow, Message: "copying"}
			if req.To == "full" {
				v.Transfer = &api.Transfer{Kind: "move", To: req.To, Began: fakeNow, Failed: true, Message: "no space left"}
			} else {
				v.Host = req.To
			}
			fakeAnswer(w, 202, begun)
		}
	}))
	m.HandleFunc("DELETE "+api.PathVolumes+"/{ref}", known(func(w http.ResponseWriter, r *http.Request) {
		gone := *v
		*v = api.Volume{}
		fakeAnswer(w, 202, gone)
	}))
}
