package calendar

import "strconv"

// Resource is something that a holder has a limited amount of. It is an index of Amounts.
type Resource int

// The resources, in the order in which shortages are named and shapes are compared. Their numbers
// are stored nowhere.
const (
	Cores Resource = iota
	Memory
	Storage
	// Units are whole things that their holder counts. In the stock of a Kind they are things of
	// that kind; anywhere else they are clusters.
	Units
	IOPS
	DiskRate // bytes a second
	NetRate
	// Resources is the number of resources. "range Resources" visits each of them.
	Resources
)

// table has everything in which resources differ.
var table = [Resources]Info{
	Cores:    {Name: "cores", One: "core", Counts: "cores", Use: ByNode},
	Memory:   {Name: "memory", Counts: "bytes of memory", Bytes: true, Use: ByNode},
	Storage:  {Name: "storage", Counts: "bytes of storage", Bytes: true, Use: ByDisk},
	Units:    {Name: "identifiers", One: "identifier", Counts: "clusters", Use: ByCluster},
	IOPS:     {Name: "IOPS", One: "IOPS", Counts: "IOPS", Use: ByTraffic},
	DiskRate: {Name: "disk rate", Counts: "bytes a second of disk rate", Bytes: true, Use: ByTraffic},
	NetRate:  {Name: "network rate", Counts: "bytes a second of network rate", Bytes: true, Use: ByTraffic},
}

// Info is one row of the table of resources.
type Info struct {
	Name   string // in shortages; the plural, unless Bytes
	One    string // the singular, unless Bytes
	Counts string // the words after a bare amount
	Bytes  bool   // amounts are sizes, and are shown in MiB or GiB
	Label  bool   // a holder has it or not, and its amounts are not shown
	Use    Use
}

// Use says what needs a resource. That decides which hosts offer it, and how long it is held.
// Several uses may be joined with "|".
type Use uint8

const (
	ByNode    Use = 1 << iota // on the node's host, during the slot
	ByDisk                    // on a storage host, as long as the disk is kept
	ByCluster                 // on IdentifiersHost, during the slot
	ByTraffic                 // on the host of the node or of its disk, during the slot; no quota counts it
)

// Plenty is the capacity of a holder that states no bound, such as a host's label. Sums of it do not overflow.
const Plenty = 1 << 44

// Info returns the resource's row of the table.
func (r Resource) Info() Info { return table[r] }

// Count returns a number with the resource's name, such as "1 core". It is not for sizes.
func (i Info) Count(n int64) string {
	switch {
	case i.Label && n > 0:
		return "the " + i.Name
	case i.Label:
		return "no " + i.Name
	case n == 1:
		return "1 " + i.One
	}
	return strconv.FormatInt(n, 10) + " " + i.Name
}
