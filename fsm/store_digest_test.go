package fsm

import (
	"testing"

	"vcn/api"
)

func TestDigestTellsOfForgottenHosts(t *testing.T) {
	w := formed(t)
	digest := func() string {
		t.Helper()
		d, err := w.f.View().Digest()
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	before := digest()
	w.must(HostRegister{testHost("d", api.ClassCompute)})
	w.forget("d")
	if digest() == before {
		t.Error("a copy from before the host came counts as new, and would let it in again")
	}
}
