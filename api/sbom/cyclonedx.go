package sbom

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
)

// CycloneDX is a bill of materials.
type CycloneDX struct {
	Format       string                `json:"bomFormat"`
	SpecVersion  string                `json:"specVersion"`
	Version      int                   `json:"version"`
	Metadata     CycloneDXMetadata     `json:"metadata"`
	Components   []CycloneDXComponent  `json:"components"`
	Dependencies []CycloneDXDependency `json:"dependencies"`
}

// CycloneDXMetadata names the cluster.
type CycloneDXMetadata struct {
	Component CycloneDXComponent `json:"component"`
}

// CycloneDXComponent is the cluster, its system, an image or a package.
type CycloneDXComponent struct {
	Ref     string `json:"bom-ref"`
	Type    string `json:"type"`
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	PURL    string `json:"purl,omitempty"`
}

// CycloneDXDependency says what the cluster or an image is made of.
type CycloneDXDependency struct {
	Ref       string   `json:"ref"`
	DependsOn []string `json:"dependsOn"`
}

// Describe returns the bill of a cluster. A package that several images have is listed once.
func Describe(cluster string, images []api.ImagePackages) CycloneDX {
	root := CycloneDXComponent{Ref: "cluster", Type: "platform", Name: cluster}
	bom := CycloneDX{Format: "CycloneDX", SpecVersion: "1.5", Version: 1, Metadata: CycloneDXMetadata{root}}
	listed := map[string]bool{}
	addPart := func(whole *CycloneDXDependency, part CycloneDXComponent) {
		whole.DependsOn = append(whole.DependsOn, part.Ref)
		if !listed[part.Ref] {
			listed[part.Ref] = true
			bom.Components = append(bom.Components, part)
		}
	}
	ofCluster := CycloneDXDependency{Ref: root.Ref}
	for _, image := range images {
		ofImage := CycloneDXDependency{Ref: "image-" + image.Digest}
		addPart(&ofCluster, CycloneDXComponent{Ref: ofImage.Ref, Type: "platform", Name: image.Appliance, Version: image.Digest})
		system, release, _ := strings.Cut(image.OS, "-")
		addPart(&ofImage, CycloneDXComponent{Ref: image.OS, Type: "operating-system", Name: system, Version: release})
		for _, name := range slices.Sorted(maps.Keys(image.Packages)) {
			version := image.Packages[name]
			purl := "pkg:deb/" + system + "/" + escape(name) + "@" + escape(version) + "?distro=" + image.OS
			addPart(&ofImage, CycloneDXComponent{Ref: purl, Type: "library", Name: name, Version: version, PURL: purl})
		}
		bom.Dependencies = append(bom.Dependencies, ofImage)
	}
	bom.Dependencies = append(bom.Dependencies, ofCluster)
	return bom
}

// escape encodes a part of a package URL, which keeps its colons.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "%3A", ":") }
