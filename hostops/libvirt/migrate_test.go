package libvirt

import (
	"errors"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
)

func TestMigratedMachineOpensItsDiskInTheFormatOfItsNewHost(t *testing.T) {
	local := nodeSpec()
	local.Disk = hostops.Disk{Path: "/store/v.qcow2", Base: "/store/image"}
	overlay, errOverlay := buildXML(nodeInput(facts.KVM, local))
	served, errServed := buildXML(nodeInput(facts.KVM, nodeSpec()))
	if err := errors.Join(errOverlay, errServed); err != nil {
		t.Fatal(err)
	}
	for running, own := range map[string]string{served: overlay, overlay: served} {
		want, errWant := transplant(own, own)
		got, errGot := transplant(running, own)
		if err := errors.Join(errWant, errGot); err != nil || got != want {
			t.Errorf("%v: it arrives as\n%s\nwant\n%s", err, got, want)
		}
		if hasBase := strings.Contains(got, local.Disk.Base); hasBase != (own == overlay) {
			t.Errorf("it has a base: %v\n%s", hasBase, got)
		}
	}
}
