package site

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

func TestADrainSaysHowLongARestartTook(t *testing.T) {
	var out bytes.Buffer
	a := &app.App{Stdout: &out, Zone: time.UTC}
	drainTable(a, api.Drain{Host: "h1", Nodes: []api.DrainNode{{Node: "compute-1", Moves: true, Seconds: 31}}})
	if want := "compute-1 restarts elsewhere 31s"; !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("%q is missing in\n%s", want, out.String())
	}
}
