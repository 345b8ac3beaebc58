package webui

import (
	"context"
	"slices"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// noticesMax is how many notices the overview shows.
const noticesMax = 8

// readNotices returns the visitor's latest notices, the latest first.
func readNotices(ctx context.Context, v *visit) ([]api.Event, error) {
	list, err := v.FindEvents(ctx, client.EventFilter{Last: noticesMax, Notices: true})
	slices.Reverse(list.Items)
	return list.Items, err
}

// ReceiversText lists who gets mail about the cluster.
func (b clusterBody) ReceiversText() string { return wording.Receivers(b.Reservation) }
