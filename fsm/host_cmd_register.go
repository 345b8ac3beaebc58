package fsm

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/place"
)

// HostRegister adds or updates a host. The state machine keeps its status, registration time and
// cordons.
type HostRegister struct{ Host model.Host }

var _ = register[HostRegister](TypeHostRegister)

func (c HostRegister) apply(t *tx) error {
	h := c.Host
	if err := checkHost(&h); err != nil {
		return err
	}
	if t.expelled(h.ID) {
		return fmt.Errorf("host %s named %q: %w", h.ID, h.Name, ErrForgotten)
	}
	if o, ok := first[model.Host](t.reader, tabHosts, "name", key(h.Name)); ok && o.ID != h.ID && !t.renameReplacedHost(*o) {
		return fmt.Errorf("host name %q is that of host %s: %w", h.Name, o.ID, ErrNameTaken)
	}
	h.Status, h.StatusSince, h.Registered, h.Short = model.HostAlive, t.now, t.now, ""
	h.Away, h.Maintenance, h.Check, h.Reboot = time.Time{}, nil, nil, nil
	h.KeepCordonsOf(&model.Host{})
	t.dropGatewayWithoutBridge(&h)
	old, err := t.host(h.ID)
	known := err == nil
	if known && t.has(hostRelocation) {
		if err := t.relocate(old, &h); err != nil {
			return err
		}
	}
	if known {
		h.Status, h.StatusSince, h.Registered = old.Status, old.StatusSince, old.Registered
		h.KeepCordonsOf(old)
		if h.Maintenance = old.Maintenance; len(h.Maintenance) > 0 {
			t.pastMaintenance(&h)
		}
		h.Away, h.Check, h.Reboot = old.Away, old.Check, old.Reboot
		if !h.GuestCPU.Known() && h.Accel == old.Accel { // a vcnd that has just started still waits for libvirt's answer
			h.GuestCPU = old.GuestCPU
		}
		if old.Status == model.HostLeft { // the host has come back by itself
			h.SetStatus(model.HostAlive, t.now)
		}
		h.Short, h.Restarted = t.short(&h), t.restartTime(old, &h)
	}
	if !known || !sameHost(old, &h) { // hosts register every minute
		t.put(tabHosts, &h)
		t.keepImports()
	}
	if !known && (h.Shared || h.StoreAddr != "") || known && h.StoreAddr != old.StoreAddr {
		t.touchStores()
	}
	switch {
	case !known:
		t.emit("", h.ID, hostRegistered(&h))
	case h.Short != "" && h.Short != old.Short:
		t.emit("", h.ID, event.HostOverbooked{Host: h.Name, Shortage: api.Stored(h.Short)})
	}
	t.barAtRegistration(old, &h)
	if known {
		t.tellDevices(old, &h)
		t.tellRoom(old, &h)
		t.registeredAgain(old, &h)
		if h.Name != old.Name || h.Underlay != old.Underlay || h.Storage != old.Storage || h.StoreAddr != old.StoreAddr || !sameHardware(old, &h) {
			for _, x := range all(scan[model.Transfer](t.reader, tabTransfers, "id", "")) {
				t.touchTransfer(x)
			}
			for _, b := range all(scan[Booking](t.reader, tabBookings, "host", key(h.ID))) {
				for _, id := range t.concerned(b.Owner) {
					t.touchAll(id)
				}
			}
		}
	}
	return nil
}

// registeredAgain settles what a known host's record concerns. Hosts register every minute, so a record that
// is the same wakes no other host.
func (t *tx) registeredAgain(old, h *model.Host) {
	switch {
	case !t.has(quietRegistration) || h.Status != old.Status:
		t.hostMoved(h.ID)
	case sameHost(old, h):
		t.settleOn(h.ID, h.ID)
	default:
		t.settleOn(h.ID, "")
	}
}

// relocate refuses a machine that was the host before another one became it, and tells of a new address or
// machine.
func (t *tx) relocate(old, h *model.Host) error {
	if (place.Claim{Address: h.Internal, Incarnation: h.Incarnation}).Outdated(place.Claim{Address: old.Internal, Incarnation: old.Incarnation}) {
		return fmt.Errorf("host %s has gone on at %s, and the data directory at %s is outdated: %w", old.Name, old.Internal, h.Internal, ErrState)
	}
	switch h.Incarnation = max(h.Incarnation, old.Incarnation); {
	case h.Internal != old.Internal:
		t.emit("", h.ID, event.HostAddressChanged{Host: h.Name, From: old.Internal, To: h.Internal})
	case h.Incarnation > old.Incarnation && old.Incarnation > 0:
		t.emit("", h.ID, event.HostAdopted{Host: h.Name})
	}
	return nil
}

func sameHost(a, b *model.Host) bool {
	x, y := *a, *b
	x.Classes, y.Classes = nil, nil
	return reflect.DeepEqual(x, y) && slices.Equal(a.Classes, b.Classes)
}

func checkHost(h *model.Host) error {
	if !validID(h.ID) || !validID(h.Name) {
		return invalid("host %q named %q", h.ID, h.Name)
	}
	if err := checkHostSize(h); err != nil {
		return err
	}
	for _, c := range h.Classes {
		switch c {
		case api.ClassGateway, api.ClassCompute, api.ClassStorage:
		default:
			return invalid("host %s: class %q", h.Name, c)
		}
	}
	if slices.Contains(h.Classes, api.ClassStorage) && h.Storage == "" {
		return invalid("host %s is of class storage without a storage address", h.Name)
	}
	return nil
}

// short says of which resource more is booked than the host now offers. It is empty if the host has
// enough.
func (t *tx) short(h *model.Host) string {
	line, have := t.usedLine(h), h.Capacity()
	for s := range line.Within(calendar.Instant(t.now), math.MaxInt64) {
		lack := calendar.Lack(s.Amounts, have)
		for r := range calendar.Resources {
			if lack[r] == 0 {
				continue
			}
			if of := r.Info(); of.Bytes {
				return fmt.Sprintf("offers %d MiB of %s, and %d are booked", have[r]>>20, of.Name, s.Amounts[r]>>20)
			}
			return fmt.Sprintf("offers %d %s, and %d are booked", have[r], r.Info().Counts, s.Amounts[r])
		}
	}
	return t.shortStock(h)
}

// noteShort is called when something was booked on a host without asking for room.
func (t *tx) noteShort(id string) {
	h, _ := get[model.Host](t.reader, tabHosts, key(id))
	if short := t.short(&h); short != "" && short != h.Short {
		h.Short = short
		t.put(tabHosts, &h)
		t.emit("", h.ID, event.HostOverbooked{Host: h.Name, Shortage: api.Stored(h.Short)})
		t.hostMoved(h.ID)
	}
}

// ease looks again at hosts that had shrunk and of which something was given back. They may have
// enough now.
func (t *tx) ease() {
	for len(t.eased) > 0 {
		id := t.eased[0]
		t.eased = t.eased[1:]
		old, err := t.host(id)
		if err == nil && old.Status == model.HostForgotten {
			t.bury(old)
			continue
		}
		if err != nil || old.Short == "" {
			continue
		}
		h := *old
		if h.Short = t.short(&h); h.Short == old.Short {
			continue
		}
		t.put(tabHosts, &h)
		if h.Short == "" {
			t.emit("", h.ID, event.HostNoLongerOverbooked{Host: h.Name})
		}
		t.hostMoved(h.ID)
	}
}

// validID reports whether s may be an id or a name. Ids and names become parts of keys, paths and
// link names.
func validID(s string) bool {
	if s == "" || len(s) > 64 {
		return false
	}
	for _, c := range []byte(s) {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '_', c == '.':
		default:
			return false
		}
	}
	return true
}
