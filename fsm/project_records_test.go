package fsm

import (
	"bytes"
	"maps"
	"testing"
	"time"

	"vcn/fsm/model"
)

func TestRecordSizesFollowTheSnapshot(t *testing.T) {
	w := formed(t)
	check := func(step string) {
		t.Helper()
		snapshot := w.bytes()
		got := w.f.RecordSizes("studio")
		maps.DeleteFunc(got, func(_ RecordKind, n int64) bool { return n == 0 })
		if fresh := fromSnapshot(t, snapshot).RecordSizes("studio"); !maps.Equal(got, fresh) {
			t.Errorf("%s: the sizes are %v, and %v after a restore", step, got, fresh)
		}
		var stored int64
		for line := range bytes.Lines(snapshot) {
			isEvent := bytes.Contains(line, []byte(`"Kind":"reservation.`))
			if bytes.Contains(line, []byte(`"Project":"studio"`)) && !isEvent {
				stored += int64(len(line))
			}
		}
		if total := got.Total(); total < stored*9/10 || total > stored*11/10 {
			t.Errorf("%s: the total is %d, and the project's rows in the snapshot have %d bytes", step, total, stored)
		}
	}
	w.bookSeries()
	check("booked")
	w.must(AccountKeysSet{Course: "s", Holder: model.Holder{Account: "carla"}, Keys: []string{string(bytes.Repeat([]byte("k"), 4000))}})
	check("new key")
	w.must(ReservationRelease{ID: "r2"})
	w.pass(24 * time.Hour)
	w.work(3, abc...)
	check("running")
	w.must(ReservationRelease{ID: "r1"})
	w.must(ReservationRelease{ID: "r3"})
	w.work(6, abc...)
	w.pass(model.ClosedLife + time.Hour)
	if left := w.f.RecordSizes("studio"); left[RecordReservations] != 0 || left[RecordClosedReservations] != 0 {
		t.Errorf("the reservations are forgotten, and the sizes are %v", left)
	}
	if other := w.f.RecordSizes("forge").Total(); other != 0 {
		t.Errorf("another project has %d bytes", other)
	}
}
