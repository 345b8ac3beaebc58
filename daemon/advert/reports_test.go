package advert

import (
	"context"
	"testing"
	"time"
)

func TestOnlyReportsThatLongFailUnderALeaderAreTold(t *testing.T) {
	var w ReportWatch
	now, failed := time.Now(), context.DeadlineExceeded
	for i, c := range []struct {
		err       error
		led, told bool
	}{{failed, true, false}, {failed, false, false}, {failed, true, false}, {failed, true, false}, {failed, true, true}, {nil, true, false}} {
		now = now.Add(20 * time.Second)
		if got := w.Note(c.err, c.led, now); (got != "") != c.told {
			t.Errorf("report %d: it tells %q", i, got)
		}
	}
}
