package fsm

import (
	"testing"
	"time"

	"vcn/api"
)

func TestReprieveOfAKeptAddressOverbooksAFullPoolAndSaysSo(t *testing.T) {
	w := newWorld(t)
	init := sampleInit()
	init.Meta.Pools.VLANLast = init.Meta.Pools.VLANFirst
	w.must(init)
	w.must(Formed{})
	w.must(HostRegister{testHost("a", api.ClassGateway, api.ClassCompute, api.ClassStorage)})
	w.must(HostRegister{testHost("b", api.ClassCompute, api.ClassStorage)})
	w.must(HostRegister{testHost("c", api.ClassCompute)})
	keeps := w.lab("keeps")
	keeps.Reservations[0].Spec.KeepAddress = true
	w.must(keeps)
	later := want{name: "later", front: "a", workers: []string{"b"}, disks: []string{"a"}, in: 2 * day, so: time.Hour}
	w.booked(later)
	w.work(3, abc...)

	until := w.outage(day)
	w.work(3, abc...)
	r := w.state("r1", api.StateParked)
	if address, _ := w.f.View().PromisedAddress(&r); address.Until.Before(until) {
		t.Errorf("the address is booked until %s, and the disks until %s", address.Until, until)
	}
	w.wantEvent("pool.short", "2 clusters are booked at once")
	later.name = "latest"
	w.refusedWith(ErrNoCapacity, w.create(later))
	w.refusedWith(ErrAddress, resumeOf(&r, w.now, time.Hour, 2*day))

	w.must(PoolsChange{Ranges: []PoolRange{{Kind: LeaseVLAN, Text: "7-7"}}})
	if shortage := w.f.View().PoolShortage(); shortage != "" {
		t.Errorf("with one more VLAN: %s", shortage)
	}
	w.must(resumeOf(&r, w.now, time.Hour, 2*day))
}
