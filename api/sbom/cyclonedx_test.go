package sbom

import (
	"slices"
	"testing"

	"vcn/api"
)

func TestEachVersionIsListedOnceWithItsPackageURL(t *testing.T) {
	bom := Describe("lab", []api.ImagePackages{
		{Digest: "f", Appliance: "frontend", OS: api.OSDebian13, Packages: map[string]string{"g++": "4:14.2-1+b1", "bash": "5"}},
		{Digest: "w", Appliance: "worker", OS: api.OSDebian13, Packages: map[string]string{"bash": "5"}},
	})
	const bash = "pkg:deb/debian/bash@5?distro=debian-13"
	var refs []string
	for _, c := range bom.Components {
		refs = append(refs, c.Ref)
	}
	if want := []string{"image-f", "debian-13", bash, "pkg:deb/debian/g%2B%2B@4:14.2-1%2Bb1?distro=debian-13", "image-w"}; !slices.Equal(refs, want) {
		t.Errorf("it lists %q, want %q", refs, want)
	}
	if worker := bom.Dependencies[1]; worker.Ref != "image-w" || !slices.Equal(worker.DependsOn, []string{"debian-13", bash}) {
		t.Errorf("the worker is %+v", worker)
	}
}
