package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// repository has the backups that the agents have saved. Their ids begin with 00000001, 00000002…
type repository struct {
	mu        sync.Mutex
	transfers []string
	forgotten []string
	backups   []api.Backup
}

func (r *repository) list(_ context.Context, project string) ([]api.Backup, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.backups), func(b api.Backup) bool {
		return project != "" && b.Project != project || slices.Contains(r.forgotten, b.ID)
	}), nil
}

func (r *repository) forget(_ context.Context, ids []string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forgotten = append(r.forgotten, ids...)
	return nil
}

// save stores the backup that a host reports as whole, and gives the report its id.
func (r *repository) save(v *fsm.View, o *model.Object) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, x := range v.Transfers() {
		if x.Into != o.ID {
			continue
		}
		if !slices.Contains(r.transfers, x.ID) {
			d, _ := v.DataVolume(x.Volume)
			r.transfers = append(r.transfers, x.ID)
			r.backups = append(r.backups, api.Backup{ID: fmt.Sprintf("%08d", len(r.transfers)) + strings.Repeat("f", 56), Site: "c1", Project: d.Project,
				Volume: v.DataName(&d), VolumeID: d.ID, Size: api.Quantity(d.SizeBytes), SizeBytes: d.SizeBytes, Time: x.Copied, Scheduled: x.Automatic})
			if until := x.Try.Save.KeptUntil(x.Copied); !until.IsZero() {
				r.backups[len(r.backups)-1].KeptUntil = &until
			}
		}
		o.Digest = r.backups[slices.Index(r.transfers, x.ID)].ID
	}
}
