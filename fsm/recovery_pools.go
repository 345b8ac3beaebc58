package fsm

import (
	"fmt"
	"slices"

	"vcn/fsm/model"
)

// installPublicNetworks lets merged clusters keep their public networks, which an operator may have changed since
// the snapshot. The newest record decides on a gateway.
func (t *tx) installPublicNetworks(merge *model.Merge) {
	for _, c := range slices.Backward(merge.Clusters) {
		if address := c.PublicAddress(); address != "" {
			t.keepUnknownAddress(address, c.PublicBits, c.PublicGateway)
			_, _, _ = t.setGateway(c.PublicGateway) // one that the restored pool would give to a frontend is not taken
		}
	}
	t.dropFreeRanges()
}

// keepUnknownAddress makes a retiring range of a public address that is in no range.
func (t *tx) keepUnknownAddress(address string, bits int, gateway string) {
	old, err := t.meta()
	if err != nil {
		return
	}
	_, known := old.Pools.publicPart(address)
	x, err := old.Pools.readRange(PoolRange{Kind: LeasePublic, Text: fmt.Sprintf("%s-%s/%d", address, address, bits), Gateway: gateway})
	if known || err != nil {
		return
	}
	m := *old
	m.Pools.Retiring = append(slices.Clone(m.Pools.Retiring), x.PoolRange)
	t.put(tabMeta, &m)
}
