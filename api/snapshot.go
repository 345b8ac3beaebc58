package api

import "time"

// Routes of copies of the control state, for operators.
const (
	PathSnapshot  = "/v1/snapshot"  // GET: a file with the whole control state, secrets too
	PathSnapshots = "/v1/snapshots" // GET List[SnapshotCopy]

	PathSnapshotKey = "/v1/snapshot/key" // PUT SnapshotKey
)

// Snapshot describes a copy of the control state. It is also the first line of the file.
type Snapshot struct {
	Format       int       `json:"vcnSnapshot" doc:"format of the file"`
	Cluster      string    `json:"cluster" doc:"name of the cluster of hosts"`
	ClusterID    string    `json:"clusterId"`
	Time         time.Time `json:"time" doc:"of the last change in it"`
	Index        uint64    `json:"index" doc:"Raft index of the last change in it"`
	Hosts        int       `json:"hosts"`
	Reservations int       `json:"reservations" doc:"also those that are over and not forgotten yet"`
	Version      string    `json:"version,omitempty" doc:"of the vcnd that wrote it"`
	SizeBytes    int64     `json:"sizeBytes" doc:"of the state, compressed"`
	SHA256       string    `json:"sha256" doc:"of the state, compressed"`
	Content      string    `json:"content" doc:"the same for two copies between which nothing changed but time and reports"`
	SealedTo     string    `json:"sealedTo,omitempty" doc:"the public key that the state is encrypted to; absent if it is not encrypted"`
}

// SnapshotKey is the public half of the key that opens snapshots.
type SnapshotKey struct {
	PublicKey string `json:"publicKey" doc:"of X25519, as 64 small hexadecimal digits"`
	Replace   bool   `json:"replace,omitempty" doc:"take it in place of another key"`
	CA        string `json:"ca,omitempty" doc:"fingerprint of the site's CA that the key's file names; the doctor asks for the present one"`

	HostsReadCA bool `json:"hostsReadCA,omitempty" doc:"in answers: all hosts can restore with a key file that names a CA; always true"`
}

// SnapshotCopy is a snapshot that a host keeps.
type SnapshotCopy struct {
	Snapshot
	Host    string `json:"host"`
	File    string `json:"file" doc:"on that host"`
	Current bool   `json:"current,omitempty" doc:"nothing has changed since"`
	Backup  string `json:"backup,omitempty" doc:"restic's id of the same state in the backup repository, as the leader has last seen it"`
}
