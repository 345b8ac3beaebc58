package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// TransferTimeout fails a transfer that has made no progress. The leader measures that time, because progress in the
// state would change the transfer's row with each report.
type TransferTimeout struct {
	ID    string
	Index uint64 // at which the stage began that makes no progress
	After time.Duration
}

var _ = register[TransferTimeout](TypeTransferTimeout)

func (c TransferTimeout) apply(t *tx) error {
	x, ok := get(t.reader, tabTransfers, key(c.ID))
	if !ok || !x.Active() || x.Index != c.Index || t.inShutdown() {
		return fmt.Errorf("transfer %q: %w", c.ID, ErrChanged)
	}
	into, exists := get(t.reader, tabDataVolumes, key(x.Into))
	x.Broke = x.Kind == model.TransferBackup || exists && into.GoneIndex == 0
	last := (&View{reader: t.reader}).TransferProgress(&x)
	t.cancelTransfer(x, fmt.Sprintf("it has made no progress for %s (%s); try again, and tell an operator if this repeats", api.FormatDuration(c.After), last))
	return nil
}

// StepReports returns what hosts have reported of a transfer's present stage.
func (v *View) StepReports(x *model.Transfer) (out []model.Object) {
	for _, o := range v.stepReports(x) {
		if o != nil {
			out = append(out, o.Object)
		}
	}
	return out
}
