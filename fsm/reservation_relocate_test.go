package fsm

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestAHostMovesWithAnEventAndItsOldMachineIsRefused(t *testing.T) {
	w := formed(t)
	old := testHost("c", api.ClassCompute)
	old.Incarnation = 1
	w.must(HostRegister{old})
	moved := old
	moved.Internal, moved.Incarnation = "10.0.0.66:7444", 2
	w.must(HostRegister{moved})
	w.must(HostRegister{moved})
	for old.Incarnation = range uint64(2) {
		if res := w.do(HostRegister{old}); !errors.Is(res.Err, ErrState) {
			t.Errorf("incarnation %d at the old address: %v", old.Incarnation, res.Err)
		}
	}
	moved.Incarnation = 0 // an older program
	w.must(HostRegister{moved})
	moved.Incarnation = 3
	w.must(HostRegister{moved})
	w.must(HostCopyRefused{Host: "c", Address: "10.0.0.67:7444"})
	var kinds []string
	for _, e := range w.f.View().LastEvents(10, func(e *model.Event) bool { return strings.HasPrefix(e.Kind, "host.") && e.Host == "c" }) {
		kinds = append(kinds, e.Kind)
	}
	if want := []string{"host.registered", "host.address_changed", "host.adopted", "host.copy_refused"}; !slices.Equal(kinds, want) {
		t.Errorf("the events are %v, want %v", kinds, want)
	}
	if res := w.do(HostCopyRefused{Host: "c", Address: "anything"}); !errors.Is(res.Err, ErrInvalid) {
		t.Errorf("a copy without an address: %v", res.Err)
	}
}
