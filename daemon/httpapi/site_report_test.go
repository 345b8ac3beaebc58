package httpapi_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/bugreport"
	"vcn/daemon/config"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestBugReportHasNoSecretAndNobodysName(t *testing.T) {
	const secret, person = "hunter2", "lindqvist"
	s := newSite(t)
	var conf config.Config
	conf.Network.Underlay, conf.Backup.Repository, conf.Images.Sources = "bond7", "rest:https://vcn:"+secret+"@backup.test", []string{"deb https://vcn:" + secret + "@mirror.test"}
	conf.Notify.MailCommand, conf.Pages.ACME.Mail, conf.Login.Contact, conf.DataDir = []string{"/bin/mail", secret}, person+"@uni.test", person, "/home/"+person
	var kept bugreport.Log
	kept.Tee(slog.New(slog.DiscardHandler)).Warn("send a mail", "account", person, "token", secret, "err", errors.New("no such user: "+person))
	for _, h := range s.hosts {
		h.reportPart = func(lines int) (bugreport.HostPart, error) { return bugreport.OwnPart("v9.9", conf, &kept, lines) }
	}
	s.hosts[controltest.HostID(2)].reportPart = func(int) (bugreport.HostPart, error) { return bugreport.HostPart{}, errors.New(secret) }
	decode[api.Reservation](t, s.op("POST", api.PathReservations, controltest.Spec(person, 1)), 201)
	s.rig.Apply(fsm.HostReport{Host: controltest.HostID(1), Applied: s.rig.FSM.Index(), Objects: []model.Object{
		{Kind: model.KindNetwork, ID: "150", State: model.ObjFailed, Message: person + " " + secret}}})

	a := s.op("GET", api.PathReport, nil)
	archive, err := zip.NewReader(bytes.NewReader(a.body), int64(len(a.body)))
	if err != nil {
		t.Fatalf("%d %.200s: %v", a.status, a.body, err)
	}
	private := slices.Concat([]string{secret, person, "alice", "studio", "rival", "ssh-ed25519", "PRIVATE KEY"}, slices.Collect(maps.Values(s.tokens)))
	var all string
	for _, f := range archive.File {
		text, err := fs.ReadFile(archive, f.Name)
		if err != nil {
			t.Fatal(err)
		}
		all += f.Name + "\n" + string(text)
		for _, word := range private {
			if strings.Contains(f.Name+string(text), word) {
				t.Errorf("%s has %q", f.Name, word)
			}
		}
	}
	for want, times := range map[string]int{"vcnd v9.9": 2, "bond7": 2, "checks.json": 1, "send a mail": 2, api.ReportMissing: 1, `"kind": "failed"`: 1, s.own.byID["{lab}"]: 1} {
		if strings.Count(all, want) < times {
			t.Errorf("the report has %q fewer than %d times", want, times)
		}
	}
}
