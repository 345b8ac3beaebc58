package doctor_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
)

func TestARotationOutdatesTheKeyFile(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	rig.Apply(fsm.SnapshotKeySet{PublicKey: strings.Repeat("a", 64), CA: "first"})
	wants(t, doctor.Report{Findings: doctor.KeyFile(rig.FSM.View(), api.CA{Fingerprint: "first"})})
	wants(t, doctor.Report{Findings: doctor.KeyFile(rig.FSM.View(), api.CA{Fingerprint: "second"})}, "names a CA that was replaced")
}
