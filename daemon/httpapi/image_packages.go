package httpapi

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/sbom"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// pathImagePackages is the route on which a host lists the packages of an image that it has: GET {digest}: api.ImagePackages.
const pathImagePackages = "/internal/image-packages/"

// Bounds of asking for the packages of one image.
const (
	packageHostsMax  = 5
	packageAnswerMax = 3 * time.Second
	packageBytesMax  = 4 << 20
)

func (s *Server) registerClusterPackages() {
	const text = "They are those of the images from which its nodes were made, or will be made. What people have installed since is not among them. " +
		"409: an image is not built yet or was imported, or the cluster is over."
	add(s, operation("listClusterPackages", http.MethodGet, api.PathReservations+"/{id}/packages", "The exact Debian packages of a cluster",
		text, 200, caller.Read, http.StatusNotFound, http.StatusConflict), func(ctx context.Context, in *FindIn) (*listOf[api.ImagePackages], error) {
		v := s.cfg.State.View()
		_, images, err := s.clusterPackages(ctx, v, *in)
		return listAt(v.Index(), images), err
	})
	add(s, operation("getClusterSBOM", http.MethodGet, api.PathReservations+"/{id}/sbom", "The packages of a cluster as CycloneDX",
		text, 200, caller.Read, http.StatusNotFound, http.StatusConflict), func(ctx context.Context, in *FindIn) (*oneOf[sbom.CycloneDX], error) {
		name, images, err := s.clusterPackages(ctx, s.cfg.State.View(), *in)
		return answerOf(s, sbom.Describe(name, images), err)
	})
}

// usedImage is an image of a cluster.
type usedImage struct {
	nodes []string
	hosts []string // that may have it
}

func (s *Server) clusterPackages(ctx context.Context, v *fsm.View, in FindIn) (name string, all []api.ImagePackages, err error) {
	r, err := ownedReservations.find(v, callerOf(ctx), in)
	if err != nil {
		return "", nil, err
	}
	used, err := usedImages(v, &r)
	if err != nil {
		return "", nil, err
	}
	for _, digest := range slices.Sorted(maps.Keys(used)) {
		image, err := s.AskPackages(ctx, v, digest, used[digest].hosts)
		if err != nil {
			return "", nil, err
		}
		image.Nodes = append([]string{}, used[digest].nodes...)
		all = append(all, image)
	}
	return r.Name, all, nil
}

// usedImages returns by digest the images of a cluster's disks, and those that its nodes have yet to get.
func usedImages(v *fsm.View, r *model.Reservation) (map[string]usedImage, error) {
	if !r.Live() {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%s is %s, and vcn no longer knows the images of its nodes", r.Name, r.State), "")
	}
	used, cloned := map[string]usedImage{}, map[string]bool{}
	for _, n := range r.Nodes {
		disk, _ := v.Volume(n.Volume)
		if disk.ImageDigest == "" {
			continue
		}
		image, known := used[disk.ImageDigest]
		if !known {
			image.hosts = append([]string{n.Host}, v.ImageHosts(disk.Recipe)...)
		}
		image.nodes = append(image.nodes, n.Name)
		used[disk.ImageDigest], cloned[n.Appliance] = image, true
	}
	for appliance, recipe := range r.Recipes {
		recipe = v.LatestImage(recipe)
		switch image, _ := v.Image(recipe); {
		case image.Imported != nil:
			return nil, newProblem(http.StatusConflict, api.CodeConflict, "the image of "+r.Name+" was imported, so vcn does not know its packages", "ask the package manager of a node")
		case cloned[appliance]:
		case image.Digest == "":
			return nil, newProblem(http.StatusConflict, api.CodeConflict, "the images of "+r.Name+" are not built yet", "").Advise(wording.See("image list", "shows their state"))
		default:
			used[image.Digest] = usedImage{hosts: v.ImageHosts(recipe)}
		}
	}
	return used, nil
}

// AskPackages asks living hosts for the packages of an image, until one answers.
func (s *Server) AskPackages(ctx context.Context, v *fsm.View, digest string, hosts []string) (image api.ImagePackages, err error) {
	if image, err = s.ownImagePackages(ctx, digest); err == nil {
		return image, nil
	}
	hosts = slices.DeleteFunc(slices.Clone(hosts), func(id string) bool {
		h, _ := v.Host(id)
		return h.Status != model.HostAlive || id == s.cfg.HostID
	})
	for _, host := range hosts[:min(len(hosts), packageHostsMax)] {
		bounded, cancel := context.WithTimeout(ctx, packageAnswerMax)
		err = s.askHost(bounded, host, pathImagePackages+digest, "", packageBytesMax, &image)
		cancel()
		if err == nil {
			return image, nil
		}
	}
	return image, newProblem(http.StatusServiceUnavailable, api.CodeInternal, fmt.Sprintf("no host that has the image %.12s answers", digest), "try again when its hosts are back")
}

func (s *Server) ownImagePackages(ctx context.Context, digest string) (api.ImagePackages, error) {
	if s.cfg.ImagePackages == nil {
		return api.ImagePackages{}, errors.New("this host keeps no images")
	}
	return s.cfg.ImagePackages(ctx, digest)
}

func (s *Server) serveImagePackages(w http.ResponseWriter, r *http.Request) {
	image, err := s.ownImagePackages(r.Context(), r.PathValue("digest"))
	if err != nil {
		err = newProblem(http.StatusNotFound, api.CodeNotFound, "this host does not have that image", "")
	}
	s.reply(w, r, image, err)
}
