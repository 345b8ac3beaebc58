package control_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestPromisesLeaveACordonedHostAtOnce(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		res, host := promise(t, r)
		problem(t, r.Control.Cordon(t.Context(), caller.Caller{Name: "op"}, host, api.CordonRequest{}), api.CodeInvalid)
		if err := r.Control.Cordon(t.Context(), caller.Caller{Name: "op"}, host, api.CordonRequest{Reason: "a fan is loud"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if now := booked(t, r, res.ID); on(&now, host) || has(&now, "missing_resources") {
			t.Errorf("after a second it is on %+v with %v", now.Nodes, now.Conditions)
		}
		if err := r.Control.Uncordon(t.Context(), caller.Caller{Name: "op"}, host, api.UncordonRequest{}); err != nil {
			t.Fatal(err)
		}
		if h, _ := r.FSM.View().Host(host); h.IsCordoned() {
			t.Errorf("it is still cordoned: %+v", h)
		}
	})
}

func TestForgottenHostCannotComeBack(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	host, who := controltest.HostID(2), caller.Caller{Name: "an operator"}
	problem(t, second(r.Control.Forget(t.Context(), who, host, api.ForgetRequest{})), api.CodeConflict) // it is alive
	problem(t, second(r.Control.Loss(t.Context(), "nobody", api.ForgetRequest{})), api.CodeNotFound)
	csr, key, err := pki.NewCSR(host, "h2")
	if err != nil {
		t.Fatal(err)
	}
	old, err := r.CA.SignHost(csr, host, "h2", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Apply(fsm.HostStatusSet{Host: host, Status: model.HostDead})
	if _, err := r.Control.Forget(t.Context(), who, host, api.ForgetRequest{Reason: "stolen"}); err != nil {
		t.Fatal(err)
	}
	gone, ok := r.FSM.View().ForgottenHost(host)
	if e, err := pki.ReadExpulsion(r.CA.CertPEM, gone.Notice); !ok || err != nil || e.HostID != host || e.Reason != "stolen" || e.By != who.Name {
		t.Errorf("the notice says %+v, %v", e, err)
	}
	proof, err := pki.ProofCSR(key, host, "h2")
	if err != nil {
		t.Fatal(err)
	}
	_, err = r.Control.SignJoin(t.Context(), api.JoinRequest{HostID: host, Name: "h2", CSR: string(proof), Cert: string(old)}, "10.9.0.1:1")
	if p := problem(t, err, api.CodeForbidden); !strings.Contains(p.Detail, "forgotten at") || !strings.Contains(p.Detail, "stolen") || p.Next == "" {
		t.Errorf("the host is told %+v", p)
	}
	problem(t, second(r.Control.RenewHost(t.Context(), host, proof, old)), api.CodeForbidden)
	problem(t, r.Control.RegisterHost(t.Context(), model.Host{ID: host, Name: "h2", CPUs: 1, MemoryBytes: 1}), api.CodeForbidden)
	if _, err = r.Control.SignJoin(t.Context(), api.JoinRequest{HostID: "new-id", Name: "h2", CSR: string(csr)}, "10.9.0.1:1"); err != nil {
		t.Errorf("the same machine as a new host: %v", err)
	}
}

func second[T any](_ T, err error) error { return err }

func TestPromisesMakeRoomForAMaintenance(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		res, host := promise(t, r)
		who := caller.Caller{Name: "an operator"}
		req := api.MaintenanceRequest{Slot: at(25*time.Hour, "2h"), Reason: "new memory"}
		plan, err := r.Control.Maintain(t.Context(), who, host, req, true)
		if err != nil || len(plan.Moves) != 1 || !strings.HasSuffix(plan.Moves[0], "/lab") || len(plan.Stays)+len(plan.Runs) != 0 {
			t.Fatalf("a dry run says %+v, %v", plan, err)
		}
		if h, _ := r.FSM.View().Host(host); len(h.Maintenance) != 0 {
			t.Fatal("a dry run plans a maintenance")
		}
		if plan, err = r.Control.Maintain(t.Context(), who, host, req, false); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if now := booked(t, r, res.ID); on(&now, host) || has(&now, "missing_resources") {
			t.Errorf("after a second it is on %+v with %v", now.Nodes, now.Conditions)
		}
		if err := r.Control.EndMaintenance(t.Context(), who, host, plan.Maintenance.ID); err != nil {
			t.Error(err)
		}
		problem(t, r.Control.EndMaintenance(t.Context(), who, host, plan.Maintenance.ID), api.CodeNotFound)
		problem(t, second(r.Control.Maintain(t.Context(), who, host, api.MaintenanceRequest{Slot: at(-time.Hour, "2h"), Reason: "x"}, false)), api.CodeInvalid)
	})
}

func TestMaintenanceNamesWhatHasNoRoomElsewhere_Slow(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		res := reserve(t, r, specAt("lab", 2, at(2*time.Hour, "4h")))
		gateway := res.Nodes[0].Host // there is no other
		req := api.MaintenanceRequest{Slot: at(3*time.Hour, "2h"), Reason: "new memory"}
		_, err := r.Control.Maintain(t.Context(), caller.Caller{Name: "op"}, gateway, req, false)
		if p := problem(t, err, api.CodeNoFit); len(p.Reasons) != 1 || !strings.HasSuffix(p.Reasons[0], "/lab") {
			t.Errorf("it says %+v", p)
		}
		if h, _ := r.FSM.View().Host(gateway); len(h.Maintenance) != 0 {
			t.Error("it was planned all the same")
		}
		req.Anyway = true
		if _, err := r.Control.Maintain(t.Context(), caller.Caller{Name: "op"}, gateway, req, false); err != nil {
			t.Fatal(err)
		}
		time.Sleep(4 * time.Hour)
		synctest.Wait()
		if now, _ := r.FSM.View().Reservation(res.ID); now.State != api.StateProvisioning && now.State != api.StateActive {
			t.Errorf("what stays is %s: %s", now.State, now.Message)
		}
	})
}

func TestDrainedHostGivesItsNodesToOthers(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		res := reserve(t, r, controltest.Spec("lab", 3))
		r.Settle()
		now, _ := r.FSM.View().Reservation(res.ID)
		var moving model.Node
		for _, n := range now.Nodes[1:] {
			if n.Host != n.Storage {
				moving = n
			}
		}
		if moving.Name == "" {
			t.Fatalf("all disks are where their nodes are: %+v", now.Nodes)
		}
		if err := r.Control.Drain(t.Context(), caller.Caller{Name: "op"}, moving.Host, api.DrainRequest{Reason: "new memory"}); err != nil {
			t.Fatal(err)
		}
		for range 10 {
			r.Settle()
			time.Sleep(2 * time.Second)
			synctest.Wait()
		}
		now, _ = r.FSM.View().Reservation(res.ID)
		for _, n := range now.Nodes {
			if n.Name == moving.Name && (n.Host == moving.Host || n.Storage != moving.Storage || n.State != model.NodeReady) {
				t.Errorf("it was %+v and is %+v", moving, n)
			}
		}
		h, _ := r.FSM.View().Host(moving.Host)
		if d := r.Control.DrainOf(h); d.State != api.DrainDone && !d.Blocked || len(d.Nodes) != d.Stay {
			t.Errorf("the drain says %+v", d)
		}
	})
}

func TestHostIsDrainedForItsMaintenanceAndComesBack(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		who, host := caller.Caller{Name: "op"}, controltest.HostID(4)
		plan := func(in time.Duration) {
			t.Helper()
			if _, err := r.Control.Maintain(t.Context(), who, host, api.MaintenanceRequest{Slot: at(in, "2h"), Reason: "new memory"}, false); err != nil {
				t.Fatal(err)
			}
		}
		state := func(after time.Duration) model.Host {
			time.Sleep(after)
			synctest.Wait()
			h, _ := r.FSM.View().Host(host)
			return h
		}
		plan(2 * time.Hour)
		if h := state(time.Hour); h.IsCordoned() {
			t.Errorf("an hour before it the host is cordoned: %s", h.WhyCordoned())
		}
		if h := state(40 * time.Minute); !h.MustBeEmpty() || !strings.Contains(h.WhyCordoned(), "new memory") {
			t.Errorf("shortly before it: drained %v, cordoned %q", h.MustBeEmpty(), h.WhyCordoned())
		}
		if h := state(3 * time.Hour); h.MustBeEmpty() || h.IsCordoned() {
			t.Errorf("after it: drained %v, cordoned %q", h.MustBeEmpty(), h.WhyCordoned())
		}
		plan(time.Minute)
		if h := state(5 * time.Minute); !h.MustBeEmpty() {
			t.Error("a maintenance that begins at once drains nothing")
		}
		if err := r.Control.Uncordon(t.Context(), who, host, api.UncordonRequest{}); err != nil {
			t.Fatal(err)
		}
		if h := state(5 * time.Minute); h.IsCordoned() || len(h.Maintenance) > 1 { // the record of the first is kept for a while
			t.Errorf("back before its time: cordoned %q, maintenance %v", h.WhyCordoned(), h.Maintenance)
		}
	})
}
