package api

// ImagePackages lists the packages of an image from which nodes of a cluster were made.
type ImagePackages struct {
	Digest       string                   `json:"digest" doc:"of the image"`
	Appliance    string                   `json:"appliance"`
	OS           string                   `json:"os" doc:"operating system"`
	Rolls        []string                 `json:"rolls"`
	Nodes        []string                 `json:"nodes" doc:"those whose disks were made from it; empty for the image of nodes that may still come"`
	Packages     map[string]string        `json:"packages" doc:"the version of each Debian package, by name"`
	Sources      map[string]SourcePackage `json:"sources,omitempty" doc:"the source of each package whose source has another name or version. Absent if the image has no record of its source packages"`
	Kernel       string                   `json:"kernel,omitempty" doc:"its release, as uname -r prints it"`
	StaleSources bool                     `json:"staleSources,omitempty" doc:"its builder could not read the package sources, and has used the lists that it had"`
}

// SourcePackage is what Debian has built a package from. Security advisories name these.
type SourcePackage struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}
