package doctor_test

import (
	"slices"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/internal/vitals"
)

func TestOperatorsAloneLearnWhichHostsDifferInTheSecondFactor(t *testing.T) {
	sight := well(controltest.New(t, controltest.Options{Hosts: 4}))
	says(&sight, 0, vitals.Vitals{ACR: []string{"2", "3"}})
	says(&sight, 2, vitals.Vitals{ACR: []string{"3", "2"}})
	says(&sight, 3, vitals.Vitals{ACR: []string{"1", "2"}})
	report := doctor.Examine(sight)
	wants(t, report, "hosts differ in login.provider.acr")
	if want := []string{"h0, h2: 2 3", "h1: not set", "h3: 1 2"}; t.Failed() || !slices.Equal(report.Findings[0].Things, want) {
		t.Fatalf("it finds %+v, want %q", report.Findings, want)
	}
	if len(report.Warnings) > 0 {
		t.Errorf("every project reads %q", report.Warnings)
	}

	says(&sight, 1, vitals.Vitals{ACR: []string{"2", "3"}})
	sight.Members[id(3)] = doctor.Member{Away: true}
	wants(t, doctor.Examine(sight), "h3: it does not answer")
}
