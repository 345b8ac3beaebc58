package webui

import (
	"context"
	"net/url"
	"time"

	"vcn/api"
)

// RestartTyped is the time of the announced restart, as the form's input has it.
func (b clusterBody) RestartTyped(zone *time.Location) string {
	return b.Patching.Restart.At.In(zone).Format(typedTime)
}

// movePatch moves the restart for updates: to now, or to a time that was typed.
func movePatch(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	req := api.PatchMoveRequest{At: *absolute(f.Get("at"), v.Zone)}
	if f.Has(api.PatchNow) {
		req.At = api.PatchNow
	}
	_, err := v.MovePatch(ctx, c.ID, req)
	return err
}
