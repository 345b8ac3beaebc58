package daemon

import (
	"os"
	"strings"
	"testing"
)

func TestRouteIsBlamedOnlyForAFrontendThatSeemsWell(t *testing.T) {
	for trouble, blamed := range map[string]bool{"": true, "it waits for a disk": false} {
		p := frontendProblem("h1", "192.0.2.10", trouble, os.ErrDeadlineExceeded)
		if strings.Contains(p.Next, "route") != blamed || !strings.Contains(p.Detail, trouble) {
			t.Errorf("with the trouble %q a user is told: %s; %s", trouble, p.Detail, p.Next)
		}
	}
}
