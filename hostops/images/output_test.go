package images

import (
	"fmt"
	"strings"
	"testing"
)

func TestOutputOfScriptsIsBoundedAndTame(t *testing.T) {
	var said tailBuffer
	for i := range 100_000 {
		fmt.Fprintf(&said, "\x1b[31mline %d\xff\r\n", i)
	}
	got := forPeople(&said)
	if !strings.HasPrefix(got, "(earlier output is left out)\nline ") || !strings.HasSuffix(got, "line 99998\nline 99999") || len(got) > 8<<10 {
		t.Errorf("%d bytes: %.60q … %q", len(got), got, got[len(got)-40:])
	}
}
