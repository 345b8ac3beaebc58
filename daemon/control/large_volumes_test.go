package control_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/test/refsite"
)

const (
	referenceVolume = api.Quantity(refsite.VolumeBytes)
	largestOnExt4   = int64(16*api.TiB - api.MiB)
)

// twoStores returns a site with a store h1 on ext4, which has most room, and a store h2 with another largest volume.
func twoStores(t *testing.T, second int64) *controltest.Rig {
	r := controltest.New(t, controltest.Options{})
	editHosts(r, func(h *model.Host) {
		h.StorageBytes, h.VolumeBytesMax = int64(200*api.TiB), largestOnExt4
		if h.Name == "h2" {
			h.StorageBytes, h.VolumeBytesMax = int64(100*api.TiB), second
		}
	})
	return r
}

func refusedWith(t *testing.T, err error, words ...string) {
	t.Helper()
	p := problem(t, err, api.CodeNoFit)
	for _, w := range words {
		if !strings.Contains(p.Error(), w) {
			t.Errorf("the refusal lacks %q:\n%v", w, p)
		}
	}
}

func TestReferenceSiteVolumeGoesToAStoreThatHoldsIt(t *testing.T) {
	r := twoStores(t, int64(api.VolumeSizeLimit))
	able := controltest.HostID(2)
	if d := createVolume(t, r, "data", referenceVolume, ""); d.Host != able {
		t.Errorf("the volume is on %s", d.Host)
	}
	spec := specAt("lab", 1, at(time.Hour, "1h"))
	spec.Home = referenceVolume
	if store := reserve(t, r, spec).Nodes[0].Storage; store != able {
		t.Errorf("the homes are on %s", store)
	}
	later := reserve(t, r, specAt("later", 1, at(3*time.Hour, "1h")))
	if later.Nodes[0].Storage == able {
		t.Fatal("small homes are not on the store with most room")
	}
	if store := mustChange(t, r, later.ID, api.Change{Home: new(referenceVolume)}).Nodes[0].Storage; store != able {
		t.Errorf("homes that have grown before their start are on %s", store)
	}
}

func TestVolumeThatNoStoreHoldsIsRefusedWithTheReason(t *testing.T) {
	r := twoStores(t, 0)
	_, err := r.Control.CreateVolume(t.Context(), sizesOperator, api.VolumeRequest{Name: "data", Project: "studio", Size: referenceVolume})
	refusedWith(t, err, "h1 cannot be used: its file system holds no file above 16383GiB", "XFS", "h2 cannot be used: it makes no volume above 16TiB until")
	spec := specAt("lab", 1, at(time.Hour, "1h"))
	spec.Home = referenceVolume
	refusedWith(t, tryReserve(t, r, spec), "a volume of 20TiB", "XFS")
	later := reserve(t, r, specAt("later", 1, at(3*time.Hour, "1h")))
	_, err = change(t, r, later.ID, api.Change{Home: new(referenceVolume)})
	refusedWith(t, err, "XFS")

	if d := createVolume(t, r, "as-before", 16*api.TiB, ""); d.Host != controltest.HostID(2) {
		t.Errorf("a volume of 16 TiB is on %s, not on the host of release 0.5", d.Host)
	}
}

func TestVolumeDoesNotGrowBeyondWhatItsStoreHolds(t *testing.T) {
	r := twoStores(t, largestOnExt4)
	d := createVolume(t, r, "data", api.TiB, "")
	id := reserve(t, r, controltest.Spec("lab", 1)).ID
	r.Settle()
	refusedWith(t, r.Control.ChangeVolume(t.Context(), sizesOperator, d.ID, api.VolumeChange{Size: new(referenceVolume)}), "data cannot grow to 20TiB", "XFS")
	refusedWith(t, changeHomes(t, r, id, api.Change{Home: new(referenceVolume)}), "cannot grow to 20TiB", "XFS")
	if err := r.Control.ChangeVolume(t.Context(), sizesOperator, d.ID, api.VolumeChange{Size: new(15 * api.TiB)}); err != nil {
		t.Error(err)
	}
}
