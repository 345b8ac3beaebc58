package model

import "time"

// Bounds of ImageUpdates.
const (
	UpdatedPackagesMax = 400
	UpdateStepsMax     = 4
	// PackageTextMax bounds the name and the version of a package, in bytes.
	PackageTextMax = 100
)

// ImageUpdates is the difference between an image that disks were made from and the latest edition of its recipe.
type ImageUpdates struct {
	// Recipe and Digest name the image. A recipe that was built again has disks of two digests.
	Recipe, Digest string
	Against        string // digest of the latest edition
	// Checked is the date of the latest edition whose builder could read the package sources.
	Checked  time.Time
	Packages []UpdatedPackage `json:",omitempty"` // kernels first, then by name
	// More counts the packages that are left out. MoreSince is the date of the oldest of their updates.
	More      int       `json:",omitempty"`
	MoreSince time.Time `json:",omitzero"`
}

// UpdatedPackage is a package of which later editions have newer versions.
type UpdatedPackage struct {
	Name, From string
	Kernel     bool `json:",omitempty"`
	// Steps has these versions, the newest last. A node that updates in place may be at any of them.
	Steps []UpdateStep
}

// UpdateStep is a version, and the date of the first edition that had it.
type UpdateStep struct {
	Version string
	Since   time.Time
}

// Latest returns the version in the latest edition.
func (p UpdatedPackage) Latest() string { return p.Steps[len(p.Steps)-1].Version }
