package sbom

import (
	"maps"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/debversion"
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
	// Properties name the source of a package, or say that an image does not know those of its packages.
	Properties []CycloneDXProperty `json:"properties,omitempty"`
}

// CycloneDXProperty is a further fact about a component.
type CycloneDXProperty struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// trivyPrefix begins the properties that the scanner Trivy reads. It looks up Debian's advisories by them alone.
const trivyPrefix = "aquasecurity:trivy:"

var sourcesUnknown = CycloneDXProperty{Name: "vcn:sourcePackages", Value: "unknown"}

// LacksSources reports whether an image in the bill does not name its source packages. Scanners then miss most advisories.
func (bom CycloneDX) LacksSources() bool {
	return slices.ContainsFunc(bom.Components, func(c CycloneDXComponent) bool { return slices.Contains(c.Properties, sourcesUnknown) })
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
		whole := CycloneDXComponent{Ref: ofImage.Ref, Type: "platform", Name: image.Appliance, Version: image.Digest}
		if len(image.Sources) == 0 {
			whole.Properties = []CycloneDXProperty{sourcesUnknown}
		}
		addPart(&ofCluster, whole)
		system, release, _ := strings.Cut(image.OS, "-")
		addPart(&ofImage, CycloneDXComponent{Ref: image.OS, Type: "operating-system", Name: system, Version: release})
		for _, name := range slices.Sorted(maps.Keys(image.Packages)) {
			addPart(&ofImage, describePackage(image, system, name))
		}
		bom.Dependencies = append(bom.Dependencies, ofImage)
	}
	bom.Dependencies = append(bom.Dependencies, ofCluster)
	return bom
}

func describePackage(image api.ImagePackages, system, name string) CycloneDXComponent {
	version := image.Packages[name]
	purl := "pkg:deb/" + system + "/" + escape(name) + "@" + escape(version) + "?distro=" + image.OS
	part := CycloneDXComponent{Type: "library", Name: name, Version: version}
	if len(image.Sources) > 0 {
		source := advisorySource(image, name)
		if _, differs := image.Sources[name]; differs {
			purl += "&upstream=" + escape(source.Name+"@"+source.Version)
		}
		part.Properties = trivyProperties(source)
	}
	part.Ref, part.PURL = purl, purl
	return part
}

// advisorySource returns the source under which Debian lists the advisories of a package. Kernels are built from
// linux-signed-ARCH, which only adds signatures to what was built from linux.
func advisorySource(image api.ImagePackages, name string) api.SourcePackage {
	source, differs := image.Sources[name]
	switch {
	case !differs:
		return api.SourcePackage{Name: name, Version: image.Packages[name]}
	case strings.HasPrefix(source.Name, "linux-signed-"):
		return api.SourcePackage{Name: "linux", Version: image.Packages[name]}
	}
	return source
}

// trivyProperties names a source as Trivy does, which keeps the three parts of a version apart.
func trivyProperties(source api.SourcePackage) (all []CycloneDXProperty) {
	epoch, upstream, revision := debversion.Split(source.Version)
	for _, p := range []CycloneDXProperty{{"SrcName", source.Name}, {"SrcEpoch", epoch}, {"SrcVersion", upstream}, {"SrcRelease", revision}} {
		if p.Value != "" {
			all = append(all, CycloneDXProperty{trivyPrefix + p.Name, p.Value})
		}
	}
	return all
}

// escape encodes a part of a package URL, which keeps its colons.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "%3A", ":") }
