package calendar

import "strings"

// Kind is a sort of thing that a site names while vcn runs, such as "a100". It has no row in the table
// and no number. What a holder has of a kind is a holder of its own, its stock, and is counted in Units.
type Kind string

// Pinned are the threads that a host can give to dedicated nodes. Kinds that are no pools of devices have a
// space in their names, which no pool has.
const Pinned Kind = "dedicated cores"

// UEFI is the firmware that some imported images need. It is booked like a label.
const UEFI Kind = "UEFI firmware (package ovmf)"

// Guard is what the frontend of a closed cluster needs of its gateway. It is booked like a label.
const Guard Kind = "support for closed clusters"

const labelPrefix, sharePrefix = "label ", "share "

// Share returns the kind of a directory of the site. It is booked like a label.
func Share(name string) Kind { return Kind(sharePrefix + name) }

// Label returns the kind of a label. A host with the label has Plenty of it, and a node that needs it books one.
func Label(name string) Kind { return Kind(labelPrefix + name) }

// Label returns the name of the label that the kind is.
func (k Kind) Label() (string, bool) { return strings.CutPrefix(string(k), labelPrefix) }

// IsPool reports whether the kind is a pool of devices.
func (k Kind) IsPool() bool { return !strings.Contains(string(k), " ") }

// HolderOf undoes StockOf. Of any other ID it returns the ID, and no kind.
func HolderOf(id string) (string, Kind) {
	holder, kind, _ := strings.Cut(id, "/")
	return holder, Kind(kind)
}

// StockOf returns the ID of a holder's stock of the kind. No ID of a host contains a slash.
func (k Kind) StockOf(holder string) string { return holder + "/" + string(k) }

// Info returns the words for the units of a stock of the kind.
func (k Kind) Info() Info {
	return Info{Name: string(k), One: string(k), Counts: string(k), Label: !k.IsPool() && k != Pinned, Use: ByNode}
}

// Count is a number of things of one kind.
type Count struct {
	Kind Kind
	N    int64
}

// Amounts returns the count as amounts of a stock.
func (c Count) Amounts() Amounts { return Amounts{Units: c.N} }
