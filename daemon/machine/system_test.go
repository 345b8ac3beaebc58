package machine

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestAnUntestedSystemIsWarnedOf(t *testing.T) {
	for system, warns := range map[string]bool{"debian-12": false, "debian-13": false, "debian-11": true, "ubuntu-24.04": true, "unknown": true} {
		var said strings.Builder
		warnOfSystem(system, slog.New(slog.NewTextHandler(&said, nil)))
		if strings.Contains(said.String(), "system="+system) != warns {
			t.Errorf("on %s the log has %q", system, said.String())
		}
	}
}

func TestAHostThatCannotBuildSaysWhyInOneLine(t *testing.T) {
	var said strings.Builder
	log := slog.New(slog.NewTextHandler(&said, nil))
	if why := noBuilds(t.Context(), func(context.Context) error { return nil }, log); why != "" || said.Len() > 0 {
		t.Errorf("a host that can build says %q, and logs %q", why, said.String())
	}
	why := noBuilds(t.Context(), func(context.Context) error { return errors.Join(errors.New("no apt"), errors.New("no dpkg")) }, log)
	if why != "no apt; no dpkg" || !strings.Contains(said.String(), why) {
		t.Errorf("it says %q, and logs %q", why, said.String())
	}
}
