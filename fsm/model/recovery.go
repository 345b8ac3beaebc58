package model

// Records are copies of rows of the state. An assignment has those of the clusters and data volumes that its host
// keeps. The host only stores them, and hands them back after a restore.
type Records struct {
	Clusters    []ClusterRecord `json:",omitempty"`
	DataVolumes []DataVolume    `json:",omitempty"`
	// Images and Projects are those that the rows above name.
	Images   []Image   `json:",omitempty"`
	Projects []Project `json:",omitempty"`
}

// ClusterRecord is a reservation with the disks of its nodes.
type ClusterRecord struct {
	Reservation Reservation
	Volumes     []Volume `json:",omitempty"`
}

// Holdings is a host's answer to a restored state.
type Holdings struct {
	Host string
	Era  uint64 // of the state that has asked
	// Assignment is the last one before the restore. It is zero if the host has none.
	Assignment Assignment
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
