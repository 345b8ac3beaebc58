package hostcheck

import (
	"context"
	"fmt"

	"vcn/fsm/model"
)

// checkStores writes to the stores of the checked hosts, and to all that may get the disks of their nodes. It reports
// whether it has found no fault.
func (r *run) checkStores(ctx context.Context, able []model.Host) bool {
	r.say("writing to the stores")
	stores := only(able, func(h model.Host) bool {
		return h.Storage != "" && !h.IsCordoned() || r.covers(h) && (h.Storage != "" || h.StorageBytes > 0)
	})
	for h := range r.State.View().SharedStores() {
		if h.Status != model.HostForgotten && !h.IsCordoned() {
			stores = append(stores, *h)
		}
	}
	ok := true
	for i, err := range each(stores, func(s model.Host) error {
		if s.Shared {
			return callStore.try(ctx, r.Checker, r.HostID, s.ID)
		}
		return callStore.try(ctx, r.Checker, s.ID, s.ID)
	}) {
		s := stores[i]
		switch ok = ok && err == nil; {
		case err != nil && s.Shared:
			r.fail(s, fmt.Sprintf("the store %s cannot be written: %v", s.Name, err), "see ceph status, and the rights of vcn's user there")
		case err != nil:
			r.fail(s, fmt.Sprintf("the store of %s cannot be written: %v", s.Name, err), "look at its free room, its mount or volume group, and dmesg on "+s.Name)
		case r.covers(s):
			r.pass(s, "its store keeps what is written")
		}
	}
	return ok
}

// checkFences has each checked host that uses the shared store try its routes there.
func (r *run) checkFences(ctx context.Context, able []model.Host) {
	hosts := only(r.checked(able), func(h model.Host) bool { return carriesNodes(h) && h.StoreAddr != "" })
	for i, err := range each(hosts, func(h model.Host) error { return callFence.try(ctx, r.Checker, h.ID, none{}) }) {
		if err != nil {
			r.fail(hosts[i], "it opens no disk in Ceph: "+err.Error(), "see docs/howto/ceph.md#one-source-address")
		}
	}
}
