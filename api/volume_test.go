package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

func TestHomeOnADataVolumeIsAShortFormOfFiles(t *testing.T) {
	const rest = "name: lab\nslot: {start: asap, for: 1h}\nworkers: [{count: 1}]\nusers: []\n"
	s, err := api.ReadSpec(strings.NewReader(rest + "home: {volume: course}\nvolumes: [{name: results, mount: /data}]\n"))
	if want := []api.VolumeMount{{Name: "course", Mount: "/home"}, {Name: "results", Mount: "/data"}}; err != nil || !slices.Equal(s.Volumes, want) || s.Home != 0 {
		t.Errorf("it is %+v, %v", s.Volumes, err)
	}
	s, err = api.ReadSpec(strings.NewReader(rest + "home: 20GiB\n"))
	if err != nil || s.Home != 20*api.GiB || s.Volumes != nil {
		t.Errorf("a size is %v, %+v, %v", s.Home, s.Volumes, err)
	}
	for _, wrong := range []string{"home: {disk: 3GiB}", "home: {volume: course, size: 1GiB}", "home: {volume: 7}", "home: {volume: [a]}", "home: {volume: course}\nvolumes: 7"} {
		if _, err := api.ReadSpec(strings.NewReader(rest + wrong + "\n")); err == nil {
			t.Errorf("%s is taken", wrong)
		}
	}
}

func TestMountsOfDataVolumes(t *testing.T) {
	for mount, want := range map[string]string{
		"/home": "", "/data": "", "/results": "", "/mnt/a": "", "/srv/a.b": "", "/data/x": "", "/opt/tool-1": "", "/gpfs/data": "",
		"": "such as", "data": "such as", "/": "such as", "/home/alice": "system's", "/etc": "system's", "/usr/local": "system's", "/opt": "system's", "/apps": "system's", "/mnt": "system's",
		"/data/a/b": "", "/data/": "/data", "/data/../etc": "such as", "/my data": "such as", "/.ssh": "such as",
	} {
		spec := api.Spec{Volumes: []api.VolumeMount{{Name: "v", Mount: mount}}}
		got := ""
		for _, e := range spec.Validate() {
			if e.Field == "volumes[0].mount" {
				got = e.Want
			}
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: want %q, wanted is %q", mount, want, got)
		}
	}
	each := api.Spec{Each: []api.User{{Name: "ann"}}, Volumes: []api.VolumeMount{{Name: "v", Mount: "/home"}}}
	if !slices.ContainsFunc(each.Validate(), func(e api.FieldError) bool { return e.Field == "volumes" }) {
		t.Error("all clusters of a list get the same data volume")
	}
	spec := api.Spec{Home: api.GiB, Volumes: []api.VolumeMount{{Name: "a", Mount: "/home"}, {Name: "a", Mount: "/data"}, {Name: "b", Mount: "/data/x"}}}
	var fields []string
	for _, e := range spec.Validate() {
		if strings.HasPrefix(e.Field, "volumes") || e.Field == "home" {
			fields = append(fields, e.Field)
		}
	}
	if want := []string{"home", "volumes[1].name", "volumes[2].mount"}; !slices.Equal(fields, want) {
		t.Errorf("wrong are %v, want %v", fields, want)
	}
}

func TestDataVolumesOfAReservationCannotBeChanged(t *testing.T) {
	spec := api.Spec{Name: "lab", Workers: []api.WorkerGroup{{Count: 1}}, Volumes: []api.VolumeMount{{Name: "course", Mount: "/home"}}}.Defaults()
	r := api.Reservation{Spec: spec}
	if _, errs := r.ChangeTo(spec); len(errs) > 0 {
		t.Errorf("the same is refused: %v", errs)
	}
	spec.Volumes = nil
	if _, errs := r.ChangeTo(spec); len(errs) != 1 || errs[0].Field != "volumes" || !strings.HasPrefix(errs[0].Want, "course:/home") {
		t.Errorf("without its volume: %v", errs)
	}
}

func TestMountSaysWhetherItIsReadOnly(t *testing.T) {
	for text, want := range map[string]string{"v:/data": "v:/data", "v:/data:rw": "v:/data", "v:/data:ro": "v:/data:ro", "v:/data:": "", "v:/data:r": "", "v:ro": ""} {
		if m, err := api.ParseVolumeMount(text); (err != nil) != (want == "") || err == nil && m.Text() != want {
			t.Errorf("%s is %+v, %v", text, m, err)
		}
	}
}

func TestSnapshotsOfLongNamesStayApartAndHaveUTC(t *testing.T) {
	at := time.Date(2030, 10, 8, 1, 15, 0, 0, time.FixedZone("west", -8*3600))
	a, b := api.SnapshotName("numerical-methods-winter-a", at), api.SnapshotName("numerical-methods-winter-b", at)
	if errs := (api.VolumeRequest{Name: a, From: "v"}).Validate(); a == b || len(errs) > 0 || !strings.HasSuffix(a, "-20301008-091500") {
		t.Errorf("they are %s and %s: %v", a, b, errs)
	}
}
