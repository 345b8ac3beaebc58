package webui_test

import (
	"testing"
	"time"

	"vcn/daemon/control/controltest"
)

func TestPageSaysThatAClusterParksAfterAnOutage(t *testing.T) {
	s := newStage(t, controltest.Options{})
	lab := s.reserve(controltest.Spec("lab", 1))
	s.Settle()
	s.Outage(2 * time.Hour)
	s.visitor(s.Operator).get(page(lab)).wants(t, "The cluster is parked at its end", "cut off, and its disks are kept until")
}
