package api

// ImagePackages lists the packages of an image from which nodes of a cluster were made.
type ImagePackages struct {
	Digest    string            `json:"digest" doc:"of the image"`
	Appliance string            `json:"appliance"`
	OS        string            `json:"os" doc:"operating system"`
	Rolls     []string          `json:"rolls"`
	Nodes     []string          `json:"nodes" doc:"those whose disks were made from it; empty for the image of nodes that may still come"`
	Packages  map[string]string `json:"packages" doc:"the version of each Debian package, by name"`
}
