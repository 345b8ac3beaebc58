package api

import (
	"strings"
	"testing"
)

func TestAnImportedImageRefusesWhatNeedsRolls(t *testing.T) {
	for _, c := range []struct {
		field, why string
		edit       func(*Spec)
	}{
		{"", "", func(s *Spec) { s.UserData = "#cloud-config\r\npackages: [git]\r\n" }},
		{"", "", func(s *Spec) { s.UserData, s.Volumes = "#!/bin/sh\n", []VolumeMount{{Name: "results", Mount: "/data"}} }},
		{"image", "rocky-9.4", func(s *Spec) { s.Image = "Rocky 9" }},
		{"os", "its own system", func(s *Spec) { s.OS = OSDebian13 }},
		{"rolls", "that vcn builds", func(s *Spec) { s.Rolls = []string{"slurm"} }},
		{"packages", "user data", func(s *Spec) { s.Packages = []string{"git"} }},
		{"home", "roll home", func(s *Spec) { s.Home = GiB }},
		{"homeQuota", "roll home", func(s *Spec) { s.HomeQuota = GiB }},
		{"scratch", "roll scratch", func(s *Spec) { s.Scratch = &Scratch{Size: GiB} }},
		{"workers[0].boot", "network", func(s *Spec) { s.Workers[0].Boot = "network" }},
		{"workers[0].appliance", "kinds of nodes", func(s *Spec) { s.Workers[0].Appliance = "render" }},
		{"volumes[0].mount", "roll home", func(s *Spec) { s.Volumes = []VolumeMount{{Name: "homes", Mount: "/home"}} }},
		{"userData", "imported image", func(s *Spec) { s.Image, s.UserData = "", "#!hunter2" }},
		{"userData", "#cloud-config", func(s *Spec) { s.UserData = "password: hunter2" }},
		{"userData", "byte-order mark", func(s *Spec) { s.UserData = "\ufeff#cloud-config\n" }},
		{"userData", "line 2", func(s *Spec) { s.UserData = "#cloud-config\na: b: hunter2" }},
		{"userData", "with keys", func(s *Spec) { s.UserData = "#cloud-config\nhunter2" }},
		{"userData", "line ends", func(s *Spec) { s.UserData = "#!/bin/sh\r\nhunter2" }},
		{"userData", "16KiB", func(s *Spec) { s.UserData = "#!" + strings.Repeat("hunter2", 3000) }},
	} {
		s := Spec{Name: "lab", Image: "rocky-9.4", Slot: Slot{Start: StartAsap, For: "1h"}, Workers: []WorkerGroup{{Count: 1}}, AllMembers: true}
		c.edit(&s)
		errs := s.Defaults().Validate()
		if c.field == "" && errs == nil {
			continue
		}
		if len(errs) != 1 || errs[0].Field != c.field || !strings.Contains(errs[0].Want, c.why) || strings.Contains(errs[0].Error(), "hunter2") {
			t.Errorf("errors are %v, want one of %q with %q, and no secret", errs, c.field, c.why)
		}
	}
}
