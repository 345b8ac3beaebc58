package cli

import (
	"testing"
	"time"
)

func TestCommandsSayThatAClusterParksAfterAnOutage(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait", "change mine --for 8h")
		h.Outage(2 * time.Hour)
		h.says(t, "show mine", 0, `^At end: +park until .*out of reach`)
		h.says(t, "change mine --for 3h --dry-run", 0, "its disks are kept")
	})
}
