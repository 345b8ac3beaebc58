package controltest

import (
	"path/filepath"

	"vcn/daemon/audit"
)

// Trail returns an audit trail that has the commands from now on. No other goroutine may apply any meanwhile.
func (r *Rig) Trail() *audit.Trail {
	trail := audit.New(audit.Config{Path: filepath.Join(r.tb.TempDir(), "audit.db"), State: r.FSM.View})
	r.FSM.SetWitness(trail.Witness)
	r.tb.Cleanup(func() { r.must(trail.Close()) })
	return trail
}
