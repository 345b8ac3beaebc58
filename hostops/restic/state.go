package restic

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"vcn/hostops"
)

// A snapshot of the control state has neither tagOurs nor a size, by which every release knows the backup of a volume.
const (
	stateFileName = "state.vcnsnapshot"
	tagState      = "vcn-state"
)

// SaveState is hostops.Backups.
func (r Repository) SaveState(ctx context.Context, b hostops.StateBackup, file []byte) (string, error) {
	tags := fmt.Sprintf("%s,site=%s,index=%d,content=%s", tagState, b.Site, b.Index, b.Content)
	id, _, err := r.saveFile(ctx, stateFileName, b.Time, tags, func(w io.Writer) error {
		_, err := w.Write(file)
		return err
	})
	return id, err
}

// ListStates is hostops.Backups.
func (r Repository) ListStates(ctx context.Context, site string) (out []hostops.StateBackup, err error) {
	snapshots, err := r.snapshots(ctx, "--tag", tagState+",site="+site)
	if err != nil {
		return nil, err
	}
	for _, s := range snapshots {
		tags := s.tagValues()
		if index, err := strconv.ParseUint(tags["index"], 10, 64); err == nil {
			out = append(out, hostops.StateBackup{ID: s.ID, Site: site, Time: s.Time.UTC(), Index: index, Content: tags["content"]})
		}
	}
	return out, nil
}
