package version

import (
	"os/exec"
	"testing"
)

func TestOnlyTheCommitOfAReleaseIsShownAsItsNumber(t *testing.T) {
	for reported, want := range map[string]string{
		"d7e2db0":        "0.1",
		"1f3f0fd":        "0.4",
		"1f3f0fd6":       "0.4",
		"1f3f0fd6-dirty": "1f3f0fd6-dirty",
		"0.5+1a2b3c4d":   "0.5+1a2b3c4d",
		"1":              "1",
		"":               "",
	} {
		if got := Display(reported); got != want {
			t.Errorf("%q is shown as %q, want %q", reported, got, want)
		}
	}
}

func TestMakeAndThePackageReadTheSameNumber(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "../../deploy/version").Output()
	if err != nil || string(out) != Number+"\n" {
		t.Errorf("deploy/version prints %q, want %s: %v", out, Number, err)
	}
}
