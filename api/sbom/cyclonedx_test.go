package sbom

import (
	"slices"
	"strings"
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

func TestPackagesNameTheSourcesThatAdvisoriesGoBy(t *testing.T) {
	bom := Describe("lab", []api.ImagePackages{{Digest: "f", OS: api.OSDebian13,
		Packages: map[string]string{"bash": "5.2-2", "linux-image-cloud-amd64": "6.12.57-1", "openssh-server": "1:10.0p1-7+b1"},
		Sources: map[string]api.SourcePackage{
			"linux-image-cloud-amd64": {Name: "linux-signed-amd64", Version: "6.12.57+1"},
			"openssh-server":          {Name: "openssh", Version: "1:10.0p1-7"},
		}}})
	var got []string
	for _, c := range bom.Components[2:] {
		_, text, _ := strings.Cut(c.PURL, "?")
		for _, p := range c.Properties {
			text += " " + strings.TrimPrefix(p.Name, "aquasecurity:trivy:Src") + "=" + p.Value
		}
		got = append(got, text)
	}
	want := []string{
		"distro=debian-13 Name=bash Version=5.2 Release=2",
		"distro=debian-13&upstream=linux%406.12.57-1 Name=linux Version=6.12.57 Release=1",
		"distro=debian-13&upstream=openssh%401:10.0p1-7 Name=openssh Epoch=1 Version=10.0p1 Release=7",
	}
	if !slices.Equal(got, want) || bom.LacksSources() {
		t.Errorf("it lists %q, want %q", got, want)
	}
}

func TestAnImageWithoutSourcesSaysSoAndClaimsNone(t *testing.T) {
	bom := Describe("lab", []api.ImagePackages{{Digest: "f", OS: api.OSDebian13, Packages: map[string]string{"libc6": "2.41-12"}}})
	if libc := bom.Components[2]; !bom.LacksSources() || len(libc.Properties) > 0 {
		t.Errorf("%+v", bom.Components)
	}
}
