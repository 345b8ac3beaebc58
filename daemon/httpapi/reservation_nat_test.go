package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestAClusterBehindNATIsPromisedNoPublicAddress(t *testing.T) {
	pools := fsm.Pools{VLANFirst: 100, VLANLast: 199, Subnets: "10.64.0.0/12", SubnetBits: 24, MACPrefix: "02:76:63"}
	w := newWorld(t, controltest.Options{Pools: must[fsm.Pools](t)(pools.WithNAT("10.63.252.0/22"))}, 3)
	plain, kept := controltest.Spec("plain", 1), controltest.Spec("kept", 1)
	kept.KeepAddress = true
	warns := func(a answer) bool { return strings.Contains(a.header.Get(api.HeaderWarning), "behind NAT") }

	booked := w.op("POST", api.PathReservations, kept)
	if r := decode[api.Reservation](t, booked, http.StatusCreated); r.KeptAddress != "" || !warns(booked) {
		t.Errorf("it keeps %q, and the answer has %v", r.KeptAddress, booked.header)
	}
	booked = w.op("POST", api.PathReservations, plain)
	r := decode[api.Reservation](t, booked, http.StatusCreated)
	opened := w.op("PATCH", api.PathReservations+"/"+r.ID, `{"expose":["443"]}`)
	if warns(booked) || !warns(opened) {
		t.Errorf("a warning without open ports: %t, and with them: %t; %s", warns(booked), warns(opened), opened.body)
	}
}
