package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/internal/caller"
)

// The host that is asked takes the file of an import itself. It asks the leader twice: before, whether the
// caller may, and afterwards, to record the image.

const (
	// pathImport is the route on which the leader decides on an import: see askLeader.
	pathImport = "/internal/import"
	// importsAtOnce is how many files one host takes at a time, each of another owner.
	importsAtOnce = 4
)

// ImageStore is this host's store of images; see package diskstore.
type ImageStore interface {
	Take(ctx context.Context, content io.Reader, roomBytes int64) (fsm.ImageImport, error)
	Remove(ctx context.Context, digest string) error
}

// ImportedIn names an imported image.
type ImportedIn struct {
	Name    string `path:"name" maxLength:"100" doc:"what specifications call the image"`
	Project string `query:"project" maxLength:"100" doc:"whose image it is; default: the caller's project. Without one it is for all"`
	All     bool   `query:"all" doc:"the image is for all projects; only for operators"`
}

type importIn struct {
	ImportedIn
	DryRun    bool  `query:"dryRun" doc:"check the rights, the name, the owner's space and the size of the file, but not its content. It needs no body, and changes nothing"`
	SizeBytes int64 `query:"sizeBytes" minimum:"0" doc:"size of the file, for a dry run without a body"`
}

// importQuestion is what a host asks the leader.
type importQuestion struct {
	Image  api.ImageImport
	Chosen string           // the header X-Vcn-Project
	Taken  *fsm.ImageImport // nil before the file is taken
}

// importGrant is the leader's answer.
type importGrant struct {
	Project   string
	RoomBytes int64
	TakesUEFI bool      // always true; without it, hosts of release 0.6 refuse an image that boots only by UEFI
	Image     api.Image // once it is recorded
	Index     uint64    // of the state that has the image
}

func (s imageRoutes) registerImported() {
	one := api.PathImported + "/{name}"
	put := repeats(never, operation("importImage", http.MethodPut, one, "Import a cloud image",
		fmt.Sprintf("The body is the file, raw or qcow2, of at most %s. It describes a disk of at most %s that boots by BIOS or UEFI and has cloud-init. "+
			"The answer comes when the host has converted it. 409: the name is taken, or the owner has no room left.", api.ImportFileMax, api.ImportDiskMax),
		http.StatusCreated, caller.ManageRolls, http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge, http.StatusInsufficientStorage))
	put.Responses["201"] = jsonAnswer(s, "Created", reflect.TypeFor[api.Image]())
	put.Responses["204"] = &huma.Response{Description: "With dryRun=true: the host would take the file"}
	put.Metadata[metaHere] = true
	add(s, put, func(_ context.Context, in *importIn) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(c huma.Context) {
			r, w := humago.Unwrap(c)
			if refusesOrigin(w, r) {
				return
			}
			image, err := s.importImage(w, r, in)
			if err != nil {
				_ = s.failure(put.OperationID, err) // for the log
				writeProblem(w, err)
				return
			}
			if in.DryRun {
				w.WriteHeader(http.StatusNoContent)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusCreated)
			_ = json.NewEncoder(w).Encode(image) // whoever is gone needs no answer
		}}, nil
	})
	// huma would read a body that the operation has when it is registered.
	s.describeStreamedBody(put, &huma.RequestBody{Required: true,
		Content: map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}})

	add(s, repeats(never, operation("removeImage", http.MethodDelete, one, "Remove an imported image",
		"409: a reservation that is not over has it.", http.StatusNoContent, caller.ManageRolls, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *ImportedIn) (*struct{}, error) {
			project, err := imageOwner(callerOf(ctx), api.ImageImport(*in))
			if err != nil {
				return nil, err
			}
			return nil, s.control.RemoveImage(ctx, callerOf(ctx), project, in.Name)
		})
}

// imageOwner returns the project whose image a request means, or caller.Site.
func imageOwner(who caller.Caller, in api.ImageImport) (string, error) {
	switch errs := in.Validate(); {
	case len(errs) > 0:
		return "", api.Invalid("", errs)
	case in.All && !who.Reaches(caller.Site):
		return "", newProblem(http.StatusForbidden, api.CodeForbidden, "only an operator imports and removes images for all projects", "leave out all")
	case in.All:
		return caller.Site, nil
	}
	return cmp.Or(in.Project, who.Project), checkOwner(who, in.Project)
}

// importImage takes the body of a request into this host's store, and has the leader record it. A dry run
// ends before the body is read.
func (s imageRoutes) importImage(w http.ResponseWriter, r *http.Request, in *importIn) (api.Image, error) {
	ctx, end := s.untilStop(r)
	defer end(nil)
	ask := func(ctx context.Context, taken *fsm.ImageImport) (importGrant, error) {
		detail, err := json.Marshal(importQuestion{api.ImageImport(in.ImportedIn), r.Header.Get(api.HeaderProject), taken})
		if err != nil {
			return importGrant{}, err
		}
		return askLeader(ctx, s.Server, pathImport, accessRequest{auth: r.Header.Get("Authorization"), from: r.RemoteAddr, route: r.Pattern,
			ref: FindIn{ID: in.Name, Project: in.Project}, detail: string(detail), again: true}, s.decideImport)
	}
	grant, err := ask(ctx, nil)
	switch {
	case err != nil:
		return api.Image{}, err
	case s.cfg.Images == nil:
		return api.Image{}, newProblem(http.StatusConflict, api.CodeConflict, "this host keeps no images", "ask another host")
	case max(r.ContentLength, in.SizeBytes) > int64(api.ImportFileMax):
		return api.Image{}, newProblem(http.StatusRequestEntityTooLarge, api.CodeTooLarge, "the file is larger than "+api.ImportFileMax.String(), "compress it: qemu-img convert -c -O qcow2 FILE NEW")
	case !s.importers.enter(grant.Project):
		return api.Image{}, newProblem(http.StatusConflict, api.CodeConflict, "this host is busy with other imports", "try again when they are done, or ask another host")
	}
	defer s.importers.leave(grant.Project)
	if in.DryRun {
		return api.Image{}, nil
	}
	im, err := s.cfg.Images.Take(ctx, patientReader{w, r}, grant.RoomBytes)
	if err != nil {
		return api.Image{}, err
	}
	ctx = context.WithoutCancel(ctx) // from here on the image is either recorded or removed
	im.Host = s.cfg.HostID
	grant, err = ask(ctx, &im)
	switch {
	case err == nil:
		w.Header().Set(api.HeaderIndex, strconv.FormatUint(grant.Index, 10))
		return grant.Image, nil
	case refused(asProblem(err).Status):
		return api.Image{}, errors.Join(err, s.cfg.Images.Remove(ctx, im.Digest))
	}
	// The only copy of what may be recorded must stay. Hosts remove an image without a name after 30 days.
	return api.Image{}, outcomeUnknown("the leader was lost before it answered").Advise(wording.See("image list", "shows whether the image is there"))
}

// decideImport is the leader's side.
func (s imageRoutes) decideImport(ctx context.Context, q accessRequest) (grant importGrant, err error) {
	defer func() { s.auditAccess(ctx, q, err) }()
	var asked importQuestion
	if err := json.Unmarshal([]byte(q.detail), &asked); err != nil {
		return grant, fmt.Errorf("read question about an import: %w", err)
	}
	who, p := s.admitHeader(q.auth, caller.ManageRolls)
	if p == nil {
		who, p = choose(who, asked.Chosen)
	}
	if p != nil {
		return grant, p
	}
	if grant.Project, err = imageOwner(who, asked.Image); err != nil {
		return grant, err
	}
	if asked.Taken == nil {
		grant.TakesUEFI = true
		if err := checkProjectExists(s.cfg.State.View(), grant.Project); err != nil {
			return grant, err
		}
		grant.RoomBytes, err = s.control.ImportRoom(who, grant.Project, asked.Image.Name)
		return grant, err
	}
	cmd := *asked.Taken
	cmd.Name, cmd.Project = asked.Image.Name, grant.Project
	trace := &caller.Trace{Origin: originOf(who, q.from, http.MethodPut, api.PathImported+"/"+cmd.Name)}
	if err := s.control.ImportImage(caller.WithTrace(ctx, trace), who, cmd); err != nil {
		return grant, err
	}
	v := s.cfg.State.View()
	img, _ := v.Image(cmd.Recipe)
	grant.Image, grant.Index = s.presenter(v).Image(img), v.Index()
	return grant, nil
}

// importers are the owners whose files this host is taking.
type importers struct {
	mu     sync.Mutex
	owners []string
}

// enter reports whether an owner's import may begin.
func (i *importers) enter(owner string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.owners) >= importsAtOnce || slices.Contains(i.owners, owner) {
		return false
	}
	i.owners = append(i.owners, owner)
	return true
}

func (i *importers) leave(owner string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.owners = slices.DeleteFunc(i.owners, func(o string) bool { return o == owner })
}
