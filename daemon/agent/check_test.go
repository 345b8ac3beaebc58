package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestAScratchVolumeStaysAsLongAsItIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		id := ""
		err := r.agent.WithScratch(t.Context(), hostops.VolumeSpec{SizeBytes: 1 << 20}, func(store hostops.Volumes, v hostops.Volume) error {
			time.Sleep(2 * resyncIdle)
			id = v.ID
			return store.SetLabel(t.Context(), id, "there")
		})
		if after := r.host.Volumes().SetLabel(t.Context(), id, "there"); err != nil || after == nil {
			t.Errorf("in use: %v; afterwards: %v", err, after)
		}
	})
}
