package httpapi_test

import (
	"context"
	"errors"
	"testing"

	"vcn/api"
	"vcn/api/sbom"
	"vcn/daemon/control/controltest"
)

func (h *host) imagePackages(_ context.Context, digest string) (api.ImagePackages, error) {
	if h.lacksImages {
		return api.ImagePackages{}, errors.New("no such image")
	}
	return api.ImagePackages{Digest: digest, OS: api.OSDebian13, Rolls: []string{}, Packages: map[string]string{"bash": "5.2"}}, nil
}

func TestPackagesOfAClusterComeFromAHostThatHasItsImage(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	w.hosts[controltest.HostID(0)].lacksImages = true
	nodes := 0
	for _, image := range decode[api.List[api.ImagePackages]](t, w.op("GET", one+"/packages", nil), 200).Items {
		if image.Packages["bash"] == "5.2" {
			nodes += len(image.Nodes)
		}
	}
	if nodes != len(r.Nodes) {
		t.Errorf("%d of %d nodes have their packages listed", nodes, len(r.Nodes))
	}
	if bom := decode[sbom.CycloneDX](t, w.op("GET", one+"/sbom", nil), 200); bom.Metadata.Component.Name != r.Name {
		t.Errorf("the bill is of %+v", bom.Metadata)
	}
	for _, h := range w.hosts {
		h.lacksImages = true
	}
	decode[api.Problem](t, w.op("GET", one+"/packages", nil), 503)
}
