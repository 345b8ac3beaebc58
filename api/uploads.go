package api

import "time"

const (
	// PartPrefix begins the name of a file on a node that is not whole yet. The id of its upload follows.
	PartPrefix = ".vcn-upload-"
	// PartSyncedSuffix ends the name of a file beside a part, which says how many bytes of the part are on the disk.
	PartSyncedSuffix = ".synced"
	// PartRecords is the folder in a home that has a file for each unfinished upload, named by its id. The file has
	// the size, whether to replace (0 or 1), the path and the metadata of tus, separated by NUL.
	PartRecords = ".vcn-parts"
	// PartLifetime is how long an unfinished upload is kept after its last byte.
	PartLifetime = 7 * 24 * time.Hour
)

// FileUpload is an upload that can go on after a break. Its path is a stranger's text.
type FileUpload struct {
	ID          string    `json:"id"`
	Path        string    `json:"path,omitempty" doc:"that the file gets when it is whole; a finished upload may lack it"`
	SizeBytes   int64     `json:"sizeBytes"`
	OffsetBytes int64     `json:"offsetBytes" doc:"how much has arrived. If that is all, the file has its name"`
	Expires     time.Time `json:"expires,omitzero" doc:"from then on an unfinished upload is deleted"`
}

// FileSpace is the room that an account has in a folder, by the frontend's own word.
type FileSpace struct {
	UsedBytes int64        `json:"usedBytes"`
	FreeBytes int64        `json:"freeBytes"`
	Quota     bool         `json:"quota,omitempty" doc:"the figures are of the account's quota, which leaves less room than the disk"`
	Uploads   []FileUpload `json:"uploads" doc:"the account's unfinished uploads in all folders, the largest first; at most 100"`
}

// SizeBytes returns the size of the disk or the quota.
func (s FileSpace) SizeBytes() int64 { return s.UsedBytes + s.FreeBytes }
