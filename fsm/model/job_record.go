package model

import (
	"strings"
	"time"
)

// Bounds of the records of jobs.
const (
	// JobRecordBytesMax bounds JobRecord.Jobs.
	JobRecordBytesMax = 128 << 10
	// JobRecordsBytesMax bounds that of all records together.
	JobRecordsBytesMax = 8 << 20
)

// JobRecord has the last jobs of a cluster, as its frontend has last told them.
type JobRecord struct {
	Reservation string
	Taken       time.Time // by the clock of the frontend's host
	// Final says that the frontend stopped right afterwards.
	Final bool `json:",omitempty"`
	// Jobs is a guestapi history: a line for each job, which begins with its account and a bar.
	Jobs string
}

// OfAccounts returns the record with the jobs of some accounts alone.
func (r JobRecord) OfAccounts(keep func(account string) bool) JobRecord {
	var kept strings.Builder
	for line := range strings.Lines(r.Jobs) {
		if account, _, _ := strings.Cut(line, "|"); keep(account) {
			kept.WriteString(line)
		}
	}
	r.Jobs = kept.String()
	return r
}
