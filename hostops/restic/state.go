package restic

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"time"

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
	return r.saveFile(ctx, stateFileName, b.Time, tags, file)
}

// saveFile stores a snapshot with one file. It waits for a prune.
func (r Repository) saveFile(ctx context.Context, name string, at time.Time, tags string, content []byte) (id string, err error) {
	var out bytes.Buffer
	err = r.retryWhileLocked(ctx, func() error {
		cmd, err := r.command(ctx, append(backupArgs(at, tags), "--stdin", "--stdin-filename", name)...)
		if err != nil {
			return err
		}
		out.Reset()
		cmd.Stdin, cmd.Stdout = bytes.NewReader(content), &out
		if err := start(cmd); err != nil {
			return err
		}
		return explain(cmd, cmd.Wait())
	})
	if err != nil {
		return "", err
	}
	saved, err := readSummary(out.Bytes())
	return saved.ID, err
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
