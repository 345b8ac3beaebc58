package api

import (
	"encoding/json"
	"strings"
	"testing"
)

const hardwareSpec = `name: lab
slot: {start: asap, for: 1h}
users: [{name: alice, link: true}]
workers:
  - {count: 1, cpus: 2, `

func TestHardwareOfAGroupSurvivesYAMLAndJSON(t *testing.T) {
	spec, err := ReadSpec(strings.NewReader(hardwareSpec + "devices: {ib: 1, a100: 2}, needs: [ib, fast], dedicated: true, limits: {iops: 500, netRate: 1GiB}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	g := spec.Workers[0]
	text, err := json.Marshal(g)
	if err != nil || !strings.Contains(string(text), `"devices":{"a100":2,"ib":1},"needs":["fast","ib"]`) {
		t.Fatalf("the group is %s, %v", text, err)
	}
	var again WorkerGroup
	if err := json.Unmarshal(text, &again); err != nil || again != g || g.Limits != (NodeLimits{IOPS: 500, NetRate: GiB}) {
		t.Errorf("%+v comes back as %+v, %v", g, again, err)
	}
}

func TestWrongHardwareIsRefusedWithItsField(t *testing.T) {
	for text, want := range map[string]string{
		"devices: 2":               "workers[0].devices",
		"devices: {a100: 0}":       "workers[0].devices.a100",
		"devices: {A 100: 1}":      "workers[0].devices",
		"devices: {a: 9, b: 9}":    "at most 16 devices",
		"gpus: 2":                  "devices",
		"needs: [\"a,b\"]":         "workers[0].needs",
		"limits: {iops: 1}":        "workers[0].limits.iops",
		"limits: {diskRate: 1KiB}": "workers[0].limits.diskRate",
		"}\n  - {name: b, count: 1, cpus: 3, dedicated: true": "an even number",
	} {
		spec, err := ReadSpec(strings.NewReader(hardwareSpec + text + "}\n"))
		if err == nil {
			err = Invalid("", spec.Defaults().Validate())
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want an error with %q, got %v", text, want, err)
		}
	}
}

func TestDevicesAndRatesAreReadAsPeopleWriteThem(t *testing.T) {
	if d, err := ParseDevices("IB; a100=2"); err != nil || d != "a100=2,ib=1" {
		t.Errorf("devices are %q, %v", d, err)
	}
	if l, err := ParseNodeLimits("IOPS=500, disk-rate=200 MiB/s"); err != nil || l.String() != "iops=500,diskRate=200MiB" {
		t.Errorf("rates are %q, %v", l, err)
	}
	for _, text := range []string{"a100=two", "a100,a100", "2"} {
		if d, err := ParseDevices(text); err == nil {
			t.Errorf("%q is read as %q", text, d)
		}
	}
	for _, text := range []string{"iops", "speed=1", "netRate=10Gb", "netRate=10G", "diskRate=1.500GiB", "iops=100,IOPS=500"} {
		if l, err := ParseNodeLimits(text); err == nil {
			t.Errorf("%q is read as %q", text, l)
		}
	}
}
