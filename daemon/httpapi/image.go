package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type imageRoutes group[imageControl]

type imageControl interface {
	Policy() api.Policy
	WantImages(ctx context.Context, req api.ImageRequest) ([]string, error)
	TryImages(ctx context.Context, project string, req api.ImageRequest) ([]string, error)
	ImportRoom(who caller.Caller, project, name string) (int64, error)
	ImportImage(ctx context.Context, who caller.Caller, cmd fsm.ImageImport) error
	RemoveImage(ctx context.Context, who caller.Caller, project, name string) error
}

func (s imageRoutes) registerImages() {
	add(s, operation("listImages", http.MethodGet, api.PathImages, "The images there are or will be",
		"A project's token sees those of its own rolls and reservations, those imported for it or for all, and those that have only rolls for everybody and no other packages.", 200, caller.Read), s.listImages)
	addRequest(s, repeats(never, operation("wantImages", http.MethodPost, api.PathImages, "Have images built before they are needed",
		"A project builds images of its own rolls and of those for everybody, in its turn, and not with fresh. 409: it has too many builds open, or the packages are too large.", 202, caller.BuildImages, http.StatusConflict)), s.wantImages)
	add(s, operation("searchPackages", http.MethodGet, api.PathPackages, "Debian packages that a cluster can have",
		fmt.Sprintf("Finds those whose name or description has all the words, best first, at most %d. They are those of the package sources of the host that answers.", packagesFoundMax),
		200, caller.ReadSite), s.searchPackages)
}

func (s imageRoutes) wantImages(ctx context.Context, _ *BodyIn, req api.ImageRequest) (*listOf[api.Image], error) {
	who := callerOf(ctx)
	err := checkOwner(who, "")
	var recipes []string
	switch {
	case err != nil:
	case who.May(caller.BuildImages, caller.Site):
		recipes, err = s.control.WantImages(ctx, req)
	default:
		recipes, err = s.control.TryImages(ctx, who.Project, req)
	}
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	images := s.presenter(v).Images(func(i *model.Image) bool { return slices.Contains(recipes, i.Recipe) })
	return listAt(v.Index(), images), nil
}

func (s imageRoutes) listImages(ctx context.Context, _ *nothing) (*listOf[api.Image], error) {
	v := s.cfg.State.View()
	return listAt(v.Index(), s.presenter(v).Images(imagesSeenBy(v, callerOf(ctx)))), nil
}

// imagesSeenBy returns a function that tells of an image whether the asker may know of it. An image
// names its rolls and packages, and those of a project are its own business.
func imagesSeenBy(v *fsm.View, who caller.Caller) func(*model.Image) bool {
	if who.Reaches(caller.Site) {
		return func(i *model.Image) bool { return i.Imported == nil || !i.Retired }
	}
	named := map[string]bool{}
	for r := range ownedReservations.list(v, who, "") {
		for _, recipe := range r.Recipes {
			named[recipe] = true
		}
	}
	own, hidden := map[string]bool{}, map[string]bool{} // rolls
	for _, r := range v.AddedRolls() {
		own[r.ID()] = who.Reaches(r.Project)
		hidden[r.ID()] = r.Project != caller.Site && !own[r.ID()]
	}
	return func(i *model.Image) bool {
		switch {
		case i.Imported != nil:
			return !i.Retired && (i.Imported.Project == caller.Site || who.Reaches(i.Imported.Project))
		case named[cmp.Or(i.First, i.Recipe)], slices.ContainsFunc(i.TriedBy, who.Reaches):
			return true
		case slices.ContainsFunc(i.Rolls, func(id string) bool { return hidden[id] }), v.RollsRemoved(i.Rolls):
			return false // nobody knows any more whose a removed roll was
		}
		return i.Appliance != "" && len(i.Packages) == 0 || slices.ContainsFunc(i.Rolls, func(id string) bool { return own[id] })
	}
}

// packagesFoundMax bounds the answer to a search for packages.
const packagesFoundMax = 50

type packagesIn struct {
	OS     string `query:"os" doc:"operating system; default: that of new clusters"`
	Search string `query:"search" maxLength:"100" doc:"words of the name or the description"`
}

func (s imageRoutes) searchPackages(ctx context.Context, in *packagesIn) (*listOf[api.Package], error) {
	words := strings.Join(strings.Fields(in.Search), " ")
	if words == "" {
		return nil, api.Invalid("the search is not valid", []api.FieldError{{Field: "search", Value: in.Search, Want: "a word, such as gfortran"}})
	}
	if errs := api.CheckOS("os", in.OS); len(errs) > 0 {
		return nil, api.Invalid("the search is not valid", errs)
	}
	index := s.cfg.State.View().Index()
	if s.cfg.Packages == nil {
		return nil, noPackages("it builds no images")
	}
	found, err := s.cfg.Packages(ctx, cmp.Or(in.OS, s.control.Policy().OS), words, packagesFoundMax)
	if err != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("cannot search packages", "err", err)
		return nil, noPackages(err.Error())
	}
	return listAt(index, found), err
}

func noPackages(why string) error {
	return newProblem(http.StatusServiceUnavailable, api.CodeInternal, "this host cannot look for packages: "+why, "ask another host")
}
