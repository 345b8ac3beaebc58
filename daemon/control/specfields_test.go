package control_test

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// setter gives one field of a specification a value.
type setter func(*api.Spec)

// values returns a setter for each value.
func values[T any](field func(*api.Spec) *T, all ...T) (out []setter) {
	for _, v := range all {
		out = append(out, func(s *api.Spec) { *field(s) = v })
	}
	return out
}

// made returns what a pointer points to, which it makes first if there is none.
func made[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}

func leftOut(*api.Spec) {}

// optional does what values does, after a setter that leaves the field out.
func optional[T any](field func(*api.Spec) *T, all ...T) []setter {
	return append([]setter{leftOut}, values(field, all...)...)
}

const secondKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf bob@studio"

var bob = api.User{Name: "bob", Keys: []string{secondKey}}

// specFields has values for each field of a specification, by its path in JSON. The first value is
// that of a plain cluster. The time of the tests is 2030-03-30T22:00Z.
var specFields = map[string][]setter{
	"name":        values(func(s *api.Spec) *string { return &s.Name }, "lab", "renamed"),
	"title":       optional(func(s *api.Spec) *string { return &s.Title }, "Numerik Übung"),
	"project":     values(func(s *api.Spec) *string { return &s.Project }, "studio", "other"),
	"slot.start":  values(func(s *api.Spec) *string { return &s.Slot.Start }, "2030-04-02T09:00Z", "asap", "2030-04-02T11:00+02:00", "2030-04-02T10:30"),
	"slot.latest": optional(func(s *api.Spec) *string { return &s.Slot.Latest }, "2030-04-02T12:00Z"),
	"slot.end":    optional(func(s *api.Spec) *string { return &s.Slot.End }, "2030-04-02T17:00Z", "2030-04-03T08:00+02:00"),
	"slot.for":    values(func(s *api.Spec) *string { return &s.Slot.For }, "8h", "480m", "2d"),
	"slot.zone":   values(func(s *api.Spec) *string { return &s.Slot.Zone }, "UTC", "", "Europe/Berlin"),
	"slot.repeat": optional(func(s *api.Spec) *string { return &s.Slot.Repeat }, "FREQ=DAILY;COUNT=2"),
	"slot.except": {leftOut, func(s *api.Spec) { s.Slot.Repeat, s.Slot.Except = "FREQ=DAILY;COUNT=3", []string{"2030-04-03"} }},

	"frontend.cpus":   values(func(s *api.Spec) *int { return &s.Frontend.CPUs }, 0, 1, 2),
	"frontend.memory": values(func(s *api.Spec) *api.Quantity { return &s.Frontend.Memory }, 0, api.GiB),
	"frontend.disk":   values(func(s *api.Spec) *api.Quantity { return &s.Frontend.Disk }, 0, 8*api.GiB),

	"workers.name":  values(func(s *api.Spec) *string { return &s.Workers[0].Name }, "", "compute", "big"),
	"workers.count": values(func(s *api.Spec) *int { return &s.Workers[0].Count }, 2, 1, 3),
	"workers.upTo":  values(func(s *api.Spec) *int { return &s.Workers[0].UpTo }, 0, 4, 6),
	"workers.extraOnly": {leftOut, func(s *api.Spec) {
		s.Workers = append(s.Workers, api.WorkerGroup{Name: "spare", Count: 1, UpTo: 4, ExtraOnly: true})
	}},
	"workers.cpus":      values(func(s *api.Spec) *int { return &s.Workers[0].CPUs }, 0, 2),
	"workers.memory":    values(func(s *api.Spec) *api.Quantity { return &s.Workers[0].Memory }, 0, api.GiB),
	"workers.disk":      values(func(s *api.Spec) *api.Quantity { return &s.Workers[0].Disk }, 0, 8*api.GiB),
	"workers.boot":      values(func(s *api.Spec) *string { return &s.Workers[0].Boot }, "", "clone", "network"),
	"workers.disks":     values(func(s *api.Spec) *string { return &s.Workers[0].Disks }, "", "shared", "local"),
	"workers.devices":   values(func(s *api.Spec) *api.Devices { return &s.Workers[0].Devices }, "", "a100=1"),
	"workers.needs":     values(func(s *api.Spec) *api.Labels { return &s.Workers[0].Needs }, "", "ib"),
	"workers.dedicated": {leftOut, func(s *api.Spec) { s.Workers[0].Dedicated, s.Workers[0].CPUs = true, 2 }},
	"workers.limits":    values(func(s *api.Spec) *api.NodeLimits { return &s.Workers[0].Limits }, api.NodeLimits{IOPS: 100, NetRate: api.MiB}, api.NodeLimits{IOPS: 200, NetRate: api.GiB}),
	"frontend.limits":   values(func(s *api.Spec) *api.NodeLimits { return &s.Frontend.Limits }, api.NodeLimits{DiskRate: api.MiB}, api.NodeLimits{DiskRate: api.GiB}),
	"placement":         values(func(s *api.Spec) *string { return &s.Placement }, "", "spread", "pack"),
	"storage":           values(func(s *api.Spec) *string { return &s.Storage }, "", "standard"),
	"homeStorage":       values(func(s *api.Spec) *string { return &s.HomeStorage }, "standard", "fast"),
	"minWorkers":        values(func(s *api.Spec) *int { return &s.MinWorkers }, 0, 1),
	"workers.appliance": {leftOut, group(api.WorkerGroup{}), group(api.WorkerGroup{Appliance: "login"}), group(api.WorkerGroup{Boot: "network"})},

	"os":           values(func(s *api.Spec) *string { return &s.OS }, api.OSDebian12, api.OSDebian13),
	"rolls":        values(func(s *api.Spec) *[]string { return &s.Rolls }, []string{"slurm"}, nil, []string{"slurm", "base"}, []string{"slurm", "devel"}, []string{"devel", "slurm"}),
	"packages":     optional(func(s *api.Spec) *[]string { return &s.Packages }, []string{"gfortran", "make"}, []string{"make", "gfortran"}, []string{"make"}),
	"image":        {leftOut, imported("rocky", ""), imported("ubuntu", "")},
	"userData":     {leftOut, imported("rocky", ""), imported("rocky", "#!/bin/sh\n")},
	"home":         optional(func(s *api.Spec) *api.Quantity { return &s.Home }, api.GiB),
	"homeQuota":    optional(func(s *api.Spec) *api.Quantity { return &s.HomeQuota }, api.GiB),
	"scratch.size": optional(func(s *api.Spec) *api.Quantity { return &made(&s.Scratch).Size }, api.GiB, 8*api.GiB),
	"scratch.over": optional(func(s *api.Spec) **api.Scratch { return &s.Scratch }, &api.Scratch{Size: 2 * api.GiB, Over: 2}),
	"volumes.name": optional(func(s *api.Spec) *[]api.VolumeMount { return &s.Volumes },
		[]api.VolumeMount{{Name: "a", Mount: "/a"}, {Name: "b", Mount: "/b"}}, []api.VolumeMount{{Name: "b", Mount: "/b"}, {Name: "a", Mount: "/a"}}),
	"volumes.readOnly": optional(func(s *api.Spec) *[]api.VolumeMount { return &s.Volumes }, []api.VolumeMount{{Name: "copy", Mount: "/a"}}, []api.VolumeMount{{Name: "copy", Mount: "/a", ReadOnly: true}}),
	"homeSnapshots":    optional(func(s *api.Spec) **api.Schedule { return &s.HomeSnapshots }, &api.Schedule{Every: "1d", Keep: 7}, &api.Schedule{Every: "1h", Keep: 2}),
	"homeBackups":      optional(func(s *api.Spec) **api.Schedule { return &s.HomeBackups }, &api.Schedule{Every: "1d", Keep: 30}),
	"volumes.mount":    optional(func(s *api.Spec) *[]api.VolumeMount { return &s.Volumes }, []api.VolumeMount{{Name: "a", Mount: "/a"}}, []api.VolumeMount{{Name: "a", Mount: "/gpfs/data"}}),
	"expose":           optional(func(s *api.Spec) *[]string { return &s.Expose }, []string{"8080"}, []string{"443", "8080/tcp"}, []string{"8080", "443/tcp"}),
	"keepPaths":        optional(func(s *api.Spec) *[]string { return &s.KeepPaths }, []string{"/opt"}, []string{"/srv", "/var/spool/cron"}),
	"reach":            optional(func(s *api.Spec) *[]string { return &s.Reach }, []string{"none"}, []string{"192.0.2.7:27000", "198.51.100.0/24"}),
	"reachFrom":        optional(func(s *api.Spec) *[]string { return &s.ReachFrom }, []string{"none"}, []string{"all"}),
	"shares":           optional(func(s *api.Spec) *[]api.ShareMount { return &s.Shares }, []api.ShareMount{{Name: "genomes", Mount: "/genomes"}}),
	"run":              optional(func(s *api.Spec) **api.Run { return &s.Run }, &api.Run{Command: []string{"make"}}, &api.Run{Command: []string{"make"}, Dir: "a"}),
	"keepAddress":      values(func(s *api.Spec) *bool { return &s.KeepAddress }, false, true),

	"users.name":   {leftOut, func(s *api.Spec) { s.Users = append(s.Users, bob) }, func(s *api.Spec) { s.Users = append([]api.User{bob}, s.Users...) }},
	"users.keys":   values(func(s *api.Spec) *[]string { return &s.Users[0].Keys }, []string{controltest.Key}, []string{controltest.Key, secondKey}, []string{secondKey, controltest.Key}),
	"users.admin":  values(func(s *api.Spec) *bool { return &s.Users[0].Admin }, true, false),
	"users.person": optional(func(s *api.Spec) *api.Identity { return &s.Users[0].Person }, api.Identity{Name: "Alice Adler", Mail: "alice@example.org"}, api.Identity{Login: "aa", Number: "7"}),
	"users.link":   {leftOut, func(s *api.Spec) { s.Users[0].Link = true }, func(s *api.Spec) { s.Users = append(s.Users, api.User{Name: "lina", Link: true}) }},
	"users.member": {leftOut, func(s *api.Spec) {
		s.Users = append(s.Users, api.User{Name: "vera", Member: fsm.PersonID(controltest.Issuer, "vera")})
	}},
	"users.ownKeys": {leftOut, func(s *api.Spec) {
		s.Users = append(s.Users, api.User{Name: "laptop", Member: fsm.PersonID(controltest.Issuer, "vera"), OwnKeys: true, Keys: []string{secondKey}})
	}},
	"allMembers": values(func(s *api.Spec) *bool { return &s.AllMembers }, false, true),
	"each":       optional(func(s *api.Spec) *[]api.User { return &s.Each }, []api.User{bob}),

	"atEnd.action":    optional(func(s *api.Spec) *string { return &made(&s.AtEnd).Action }, "release", "park"),
	"atEnd.grace":     optional(func(s *api.Spec) *string { return &made(&s.AtEnd).Grace }, "0s", "1h", "60m"),
	"atEnd.parkFor":   {leftOut, parkFor("2d"), parkFor("48h"), parkFor("30d")},
	"atEnd.warn":      optional(func(s *api.Spec) *[]string { return &made(&s.AtEnd).Warn }, []string{"0s"}, []string{"10m", "60m", "24h"}, []string{"5m"}),
	"atEnd.keepHomes": optional(func(s *api.Spec) *string { return &made(&s.AtEnd).KeepHomes }, "kept", "thesis"),
	"notify.webhook":  optional(func(s *api.Spec) *string { return &made(&s.Notify).Webhook }, "", "https://chat.example.org/1"),
	"notify.mail":     optional(func(s *api.Spec) *string { return &made(&s.Notify).Mail }, "alice@example.org"),
}

// group returns a setter that adds a second worker group.
func group(g api.WorkerGroup) setter {
	g.Name, g.Count = "more", 1
	return func(s *api.Spec) { s.Workers = append(s.Workers, g) }
}

// imported returns a setter that names an image.
func imported(name, userData string) setter {
	return func(s *api.Spec) { s.Image, s.UserData = name, userData }
}

func parkFor(length string) setter {
	return func(s *api.Spec) { made(&s.AtEnd).Action, s.AtEnd.ParkFor = api.EndPark, length }
}

var specFieldNames = slices.Sorted(maps.Keys(specFields))

// choice has the number of a value for some fields. The others have their first one.
type choice map[string]int

func (c choice) spec() api.Spec {
	s := api.Spec{Workers: []api.WorkerGroup{{}}, Users: []api.User{{Name: "alice"}}}
	for _, name := range specFieldNames {
		specFields[name][c[name]](&s)
	}
	if s.Image != "" {
		s.OS, s.Rolls = "", nil
	}
	if s.Slot.End != "" {
		s.Slot.For = ""
	}
	return s
}

// fieldPaths lists the fields of a type by their paths in JSON. It does not look into known ones.
func fieldPaths(t reflect.Type, path string) []string {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || specFields[path] != nil {
		return []string{path}
	}
	var out []string
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		out = append(out, fieldPaths(f.Type, strings.Trim(path+"."+name, "."))...)
	}
	return out
}

func TestEachFieldOfASpecificationHasValuesToApply(t *testing.T) {
	for _, path := range fieldPaths(reflect.TypeFor[api.Spec](), "") {
		if len(specFields[path]) < 2 {
			t.Errorf("specFields has no values for %s: add some, and teach Reservation.ChangeTo to change the field or to refuse that", path)
		}
	}
}
