package model

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/api"
)

// Image is the image of a recipe, built or not.
type Image struct {
	Recipe    string
	Appliance string
	OS        string   `json:",omitempty"` // empty: Debian 12
	Rolls     []string // name@version, in order
	Packages  []string `json:",omitempty"` // beside those of the rolls, sorted
	Edition   string   // see rolls.Recipe; later ones sort after earlier ones
	First     string   // recipe of the first edition; empty: this is it
	Retired   bool     // hosts remove it: see ImageRetire
	Digest    string   // empty until built
	Builder   string   // host ID that builds it; empty when built
	Project   string   `json:",omitempty"` // in whose turn it is built; empty: the site's
	State     string   // api.Image.State
	Message   string   // while wanted: why it is not known whether its packages can be installed
	Failure   string   `json:",omitempty"` // until it is built: where its last build failed, and why
	Lasting   bool     `json:",omitzero"`  // its recipe is at fault: only an ImageWant has it built again
	Booked    bool     `json:",omitzero"`  // only reservations have asked for it, so its build ends with the last of them
	TriedBy   []string `json:",omitempty"` // projects that asked for it without a reservation, sorted
	Trial     bool     `json:",omitzero"`  // it was built for such a project, and no operator has asked for it
	Ahead     bool     `json:",omitzero"`  // nobody waits for its build; see fsm/image_ahead.go
	Output    string   `json:",omitempty"` // what the scripts of its last build printed
	Keepers   []string `json:",omitempty"` // hosts that keep it for disks in a shared store; see fsm.ImageKeep
	SizeBytes int64
	Wanted    time.Time
	Imported  *Imported `json:",omitempty"` // nil for an image that hosts build
	// Unless is set for an edition that is built only if it differs from this earlier one. Checked is when the last such
	// edition of a first one was asked for. See fsm/image_check.go.
	Unless  Edition   `json:",omitzero"`
	Checked time.Time `json:",omitzero"`
	// Confirmed is when a check last found that the package sources have nothing newer than this edition.
	Confirmed time.Time `json:",omitzero"`
	// Damages are the latest findings of hosts whose copy was damaged.
	Damages []ImageDamage `json:",omitempty"`
}

// ImageDamage is a host's damaged copy of an image, with the ids of the disks that may have the damage.
type ImageDamage struct {
	Host  string
	Found time.Time
	Disks []string `json:",omitempty"`
}

// KnowsDamage reports whether a host's finding is recorded.
func (i *Image) KnowsDamage(host string, found time.Time) bool {
	return slices.ContainsFunc(i.Damages, func(d ImageDamage) bool { return d.Host == host && d.Found.Equal(found) })
}

// Cause returns in one line why the last build of a failed image has failed.
func (i *Image) Cause() string {
	line, _, _ := strings.Cut(i.Message, "\n")
	return cmp.Or(line, "the builder did not say why")
}

// Unbuildable returns what a reservation that has not begun is told of an image whose failure lasts.
func (i *Image) Unbuildable() string {
	return i.Cause() + "; so the image of " + i.Appliance + " cannot be built. Change the rolls or packages before the start, or the reservation fails"
}

// Asked reports whether the record knows that a project has tried the image. Without a project it
// reports whether the image is kept as an operator's.
func (i *Image) Asked(project string) bool {
	if project == "" {
		return !i.Trial
	}
	return slices.Contains(i.TriedBy, project)
}

// IsCheck reports whether the image is an edition that may turn out to be needless.
func (i *Image) IsCheck() bool { return i.Unless != Edition{} }

// GivenUp is true of an image that no host tries to build any more.
func (i *Image) GivenUp() bool { return i.State == ImageFailed && i.Builder == "" }

// Roll is a registered roll.
type Roll struct {
	Name, Version, Digest string
	Registered            time.Time
}

// AddedRoll is a roll that an operator or a project added, with its files.
type AddedRoll struct {
	Name, Version string
	Digest        string   // of its content
	Requires      []string // name, or name@version
	Archive       []byte   // its files
	Added         time.Time
	By            string
	Owner         string `json:",omitempty"` // id of whoever added it; releases up to 0.6 did not record that
	Project       string `json:",omitempty"` // the only one that may use it; empty: all may
}

// ID returns name@version.
func (r *AddedRoll) ID() string { return r.Name + "@" + r.Version }

// Imported is the part of an Image that was imported. Such an image has no appliance and no builder. Its
// recipe is a random id, and it keeps its digest for good.
type Imported struct {
	Name      string
	Project   string       `json:",omitempty"` // empty: it is for all
	By        string       `json:",omitempty"`
	Owner     string       `json:",omitempty"` // as that of AddedRoll
	DiskBytes int64        // the size of the disk that it describes
	Firmware  api.Firmware `json:",omitempty"` // empty: BIOS, and nobody has looked for UEFI
	// Keepers are the ids of the living hosts that have to have it. Hosts that had it keep it, too.
	Keepers []string `json:",omitempty"`
}

// NeedsUEFI reports whether the image of the reservation has no loader for BIOS.
func (r *Reservation) NeedsUEFI() bool { return len(r.Nodes) > 0 && r.Nodes[0].UEFI }

// PendingAhead reports whether the image is not built, and only the leader has asked for it in advance.
func (i *Image) PendingAhead() bool { return i.Ahead && i.Digest == "" }
