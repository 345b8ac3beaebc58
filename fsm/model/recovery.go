package model

import (
	"time"
)

// Records are copies of rows of the state. An assignment has those of the clusters and data volumes that its host
// keeps. The host only stores them, and hands them back after a restore.
type Records struct {
	Clusters    []ClusterRecord `json:",omitempty"`
	DataVolumes []DataVolume    `json:",omitempty"`
	// Moved says where the disks are that have left this store. Without it they would look deleted while their new store is down.
	Moved []MovedDisk `json:",omitempty"`
	// Series, Images and Projects are those that the rows above name.
	Series   []Series  `json:",omitempty"`
	Images   []Image   `json:",omitempty"`
	Projects []Project `json:",omitempty"`
	// LastUIDs has the highest uid that each of those projects has given to an account.
	LastUIDs map[string]int `json:",omitempty"`
}

// MovedDisk is the store of a disk after a number of moves.
type MovedDisk struct {
	ID, To string
	Moves  int
}

// ClusterRecord is a reservation with the disks of its nodes.
type ClusterRecord struct {
	Reservation Reservation
	Volumes     []Volume `json:",omitempty"`
	Address     Address  `json:",omitzero"` // if one is promised to it
	// PublicBits and PublicGateway describe the network of its PublicAddress.
	PublicBits    int    `json:",omitzero"`
	PublicGateway string `json:",omitempty"`
	// Same is set only in the result of Assignment.Since. Reservation has nothing but its ID then.
	Same bool `json:",omitzero"`
}

// PublicAddress returns the address that is promised to the cluster, or else that of its frontend. It may be empty.
func (c *ClusterRecord) PublicAddress() string {
	if c.Address.Value != "" || len(c.Reservation.Nodes) == 0 {
		return c.Address.Value
	}
	return c.Reservation.Nodes[0].PublicIP
}

// Holdings is a host's answer to a restored state.
type Holdings struct {
	Host string
	Era  uint64 // of the state that has asked
	// Assignment is the last one before the restore. It is zero if the host has none.
	Assignment Assignment
	// Unverified says that the host may have had a later one, because its file is lost or is a copy.
	Unverified bool `json:",omitzero"`
	// Rolls has the archives of the added rolls that it names, by digest.
	Rolls map[string][]byte `json:",omitempty"`
	// Objects is the host's report on that assignment.
	Objects []Object `json:",omitempty"`
	// Disks lists all that the host's store has, assigned or not.
	Disks []StoredDisk `json:",omitempty"`
}

// StoredDisk is a disk as its store sees it.
type StoredDisk struct {
	ID         string
	SizeBytes  int64
	Generation uint64    `json:",omitempty"` // to which it is served
	Label      DiskLabel `json:",omitzero"`
}

// Merge is what a restored state becomes.
type Merge struct {
	// Records has all live reservations but those in Ended, and all data volumes. Its other rows are added.
	Records
	Rolls []AddedRoll
	// Ended and Parked say why a reservation is closed, or gives up its slot.
	Ended, Parked map[string]string
	// Ran has the runs in Ended that have had their volume, although the restored state has them as bookings.
	Ran []string `json:",omitempty"`
	// Reports are of the hosts that have answered. Discard has, by host, the kept volumes in them that may go.
	Reports []HostReport
	Discard map[string][]string
	// Absent are the other hosts. Barred are those that the shared store must shut out.
	Absent, Barred []string
	Contested      []string // the disks with Disk.Awaits
	// LeasesEnd is when the longest lease runs out that an absent host can have got before the restore.
	LeasesEnd time.Time
	Events    []Event
}
