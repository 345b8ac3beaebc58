package rbd

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestDaemonsAreTheMonitorsAndOSDsOfThisNamespace(t *testing.T) {
	link := func(to string) *fstest.MapFile { return &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte(to)} }
	proc := fstest.MapFS{"self/ns/net": link("net:[1]")}
	for pid, p := range []struct{ netns, call string }{
		{"net:[1]", "/usr/bin/ceph-mon -f --cluster ceph --id a.b --setuser ceph"},
		{"net:[1]", "/usr/bin/ceph-osd -n osd.12 -f --setuser ceph"},
		{"net:[1]", "ceph-osd -f -i 3"},
		{"net:[1]", "ceph-osd --id=4"},
		{"net:[2]", "/usr/bin/ceph-osd -f --id 5"},
		{"net:[1]", "/usr/bin/ceph-mgr -f --id a"},
		{"net:[1]", "/usr/bin/ceph-osd --version"},
		{"net:[1]", "/usr/bin/ceph-osd --id --help"},
		{"net:[1]", "/usr/bin/podman run /usr/bin/ceph-osd -n osd.6"},
	} {
		args := strings.Fields(p.call)
		proc[fmt.Sprint(pid, "/comm")] = &fstest.MapFile{Data: []byte(path.Base(args[0]) + "\n")}
		proc[fmt.Sprint(pid, "/cmdline")] = &fstest.MapFile{Data: []byte(strings.Join(args, "\x00") + "\x00")}
		proc[fmt.Sprint(pid, "/ns/net")] = link(p.netns)
	}
	if got, want := Daemons(proc), []string{"mon.a.b", "osd.12", "osd.3", "osd.4"}; !slices.Equal(got, want) {
		t.Errorf("the daemons are %v, want %v", got, want)
	}
}
