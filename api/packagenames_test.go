package api

import (
	"strings"
	"testing"
)

func TestAMisspeltPackageGetsDebiansSpelling(t *testing.T) {
	for wrong, want := range map[string]string{
		"python3-NumPy": "python3-numpy: ", " make": "make: ", "build_essential": "build-essential: ",
		"gcc, make": ": gcc,make", "GCC make": ": gcc,make", "a/b": wantPackage,
		"bc:amd64": "bc: no architecture", "bc:amd64=1.07": "bc: no architecture", "docker:latest": wantPackage, "": wantPackage,
	} {
		var c checker
		if c.packages("packages", []string{wrong}); len(c.errs) != 1 || !strings.Contains(c.errs[0].Want, want) {
			t.Errorf("%q: %+v, want %q", wrong, c.errs, want)
		}
	}
}
