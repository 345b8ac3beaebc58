package webui

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/copies"
)

type volumesBody struct {
	List     volumeList
	Deleted  []api.Volume        // the latest deletion first
	Unknown  []api.UnknownVolume // for operators
	Projects []api.Project
	Stores   []api.Store
}

// Classes returns one store of each class, if there is more than one class.
func (b volumesBody) Classes() []api.Store {
	byClass := func(a, b api.Store) int { return cmp.Compare(a.Class, b.Class) }
	classes := slices.CompactFunc(slices.SortedFunc(slices.Values(b.Stores), byClass), func(a, b api.Store) bool { return a.Class == b.Class })
	if len(classes) < 2 {
		return nil
	}
	return classes
}

// StoresUnfolded reports whether the stores show without a click: if they are few, or if one needs a look.
func (b volumesBody) StoresUnfolded() bool {
	troubled := func(s api.Store) bool {
		return s.Room == api.RoomLow || s.Room == api.RoomFull || s.Unusable+s.Warning != ""
	}
	return len(b.Stores) <= shortListMax || slices.ContainsFunc(b.Stores, troubled)
}

// volumeBody is a data volume on its page.
type volumeBody struct {
	api.Volume
	Stores      []api.Store // for operators
	KeepDeleted time.Duration

	Space       *volumeSpace // nil unless a frontend tells it
	Earlier     []api.Volume // its latest snapshots
	MoreEarlier int
	Undeletable *api.Problem // the refusal that its deletion would get
	Uncopyable  *api.Problem // why the visitor may not copy it now, although it is shared
	Ownership   ownerSection
}

// GiB is the size as the form that grows it takes it.
func (b volumeBody) GiB() string {
	return strconv.FormatFloat(float64(b.SizeBytes)/float64(api.GiB), 'f', -1, 64)
}

func (s *Server) volumeRoutes(mux *http.ServeMux) {
	all := formPage[volumesBody]{s, mux, "volumes", "volumes", titled[volumesBody]("Volumes"), loadVolumes}
	all.follow("/volumes")
	all.form("/volumes", createVolume)
	deletedVolumeRoutes(all)

	one := formPage[volumeBody]{s, mux, "volume", "volumes", func(b volumeBody) string { return b.Name }, loadVolumePage}
	one.follow("/volumes/{id}")
	one.form("/volumes/{id}/copy", copyVolume)
	one.form("/volumes/{id}/grow", growVolume)
	one.form("/volumes/{id}/keep", keepVolume)
	one.form("/volumes/{id}/delete", deleteVolume)
	s.volumeCopyRoutes(one)
	volumeOwnerRoutes(one)
	s.eraseRoutes(mux)
}

func loadVolumes(r *http.Request, v *visit) (b volumesBody, err error) {
	list, err := v.Volumes(r.Context(), strings.TrimSpace(r.URL.Query().Get("project")))
	if err != nil {
		return b, err
	}
	if b.Deleted, err = v.DeletedVolumes(r.Context(), ""); err != nil {
		return b, err
	}
	slices.Reverse(b.Deleted)
	if v.Operator() {
		if b.Unknown, err = v.UnknownVolumes(r.Context()); err != nil {
			return b, err
		}
	}
	if b.Stores, err = v.Stores(r.Context()); err != nil {
		return b, err
	}
	if b.Projects, err = projectChoices(r, v); err != nil {
		return b, err
	}
	b.List, err = loadVolumeList(r, v, list, b.Projects)
	return b, err
}

func loadVolume(r *http.Request, v *visit) (volumeBody, error) {
	d, err := volumeOrSuccessor(r, v)
	b := volumeBody{Volume: d}
	if err == nil {
		b.KeepDeleted, err = copies.KeepDeleted(r.Context(), v.Client)
	}
	if err == nil && v.Operator() {
		b.Stores, err = v.Stores(r.Context())
	}
	return b, err
}

func volumeAddress(d api.Volume, err error) (string, error) {
	return "/volumes/" + url.PathEscape(d.ID), err
}

// typedVolumeSize reads the field size, which is in GiB, and rounds it up to MiB.
func typedVolumeSize(r *http.Request) (api.Quantity, error) {
	n, err := strconv.ParseFloat(strings.Replace(typedIn(r, "size"), ",", ".", 1), 64)
	if bytes := n * float64(api.GiB); err == nil && bytes >= float64(api.VolumeSizeMin) && bytes <= float64(api.VolumeSizeLimit) {
		return api.Quantity(math.Ceil(bytes/float64(api.MiB))) * api.MiB, nil
	}
	return 0, api.Invalid(fmt.Sprintf("The size must be a number of GiB from 0.25 to %d.", api.VolumeSizeLimit/api.GiB), nil)
}

func createVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	size, err := typedVolumeSize(r)
	if err != nil {
		return "", err
	}
	req := api.VolumeRequest{Name: typedIn(r, "name"), Project: typedIn(r, "project"), Size: size, For: typedIn(r, "for"), Storage: typedIn(r, "storage"),
		Home: typedIn(r, "home") != ""}
	return volumeAddress(v.CreateVolume(r.Context(), req, typedIn(r, "key")))
}

func copyVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	from, err := loadVolume(r, v)
	if err != nil {
		return "", err
	}
	req := api.VolumeRequest{Name: typedIn(r, "name"), Project: from.Project, From: from.Name, For: typedIn(r, "for")}
	return volumeAddress(v.CreateVolume(r.Context(), req, typedIn(r, "key")))
}

func growVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	size, err := typedVolumeSize(r)
	if err != nil {
		return "", err
	}
	return volumeAddress(v.ChangeVolume(r.Context(), r.PathValue("id"), "", api.VolumeChange{Size: &size}))
}

func keepVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	change := api.VolumeChange{Expires: new(api.ExpiresNever)}
	if life := typedIn(r, "for"); life != "" {
		change = api.VolumeChange{For: &life}
	}
	return volumeAddress(v.ChangeVolume(r.Context(), r.PathValue("id"), "", change))
}

func deleteVolume(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	d, err := v.Volume(r.Context(), r.PathValue("id"), "")
	if err != nil {
		return "", err
	}
	if typedIn(r, "sure") != d.Name {
		return "", notTyped(d.Name)
	}
	remove := v.DeleteVolume
	if typedIn(r, "purge") != "" {
		remove = v.PurgeVolume
	}
	_, err = remove(r.Context(), d.ID, "")
	return "/volumes", err
}
