package facts

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/hostops"
)

func TestOnlyTheFirstDomainRunsGuestsUnderXen(t *testing.T) {
	for features, want := range map[string]bool{"000228f0\n": true, "000220f0\n": false} {
		sys := t.TempDir()
		path := filepath.Join(sys, "hypervisor/properties/features")
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(features), 0o644)); err != nil {
			t.Fatal(err)
		}
		if accel, _, err := Accel(Config{Sys: sys}); err != nil || (accel == Xen) != want {
			t.Errorf("with the features %q: %s, %v", features, accel, err)
		}
	}
}

func TestAHostUnderXenOffersWhatItsFirstDomainLeaves(t *testing.T) {
	xl := filepath.Join(t.TempDir(), "xl")
	if err := os.WriteFile(xl, []byte("#!/bin/sh\necho 'nr_cpus    : 64\nhw_caps    : 07:80\ntotal_memory : 262144'\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if f, err := underXen(t.Context(), xl, hostops.Facts{CPUs: 4, MemoryBytes: 4 << 30, Platform: "p"}); err != nil || f.CPUs != 64 || f.MemoryBytes != 252<<30 || f.Platform != "" {
		t.Errorf("%+v, %v", f, err)
	}
	if _, err := underXen(t.Context(), xl, hostops.Facts{MemoryBytes: 250 << 30}); err == nil || !strings.Contains(err.Error(), "dom0_mem") {
		t.Errorf("a first domain with all memory: %v", err)
	}
	if _, err := underXen(t.Context(), "false", hostops.Facts{}); err == nil || !strings.Contains(err.Error(), "start the service xen") {
		t.Errorf("without an answer: %v", err)
	}
}
