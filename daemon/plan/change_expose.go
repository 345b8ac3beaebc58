package plan

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// closedBase is the version of the roll base that opens no ports to the public.
const closedBase = "base@1.1"

// expose notes which ports are open to the public after the change.
func (w *changePlan) expose() error {
	if w.ch.Expose == nil {
		return nil
	}
	from, to := strings.Join(w.r.Spec.Expose, " "), strings.Join(w.cmd.Spec.Expose, " ")
	if to != "" && w.ch.Rolls == nil && slices.Contains(w.r.Rolls, closedBase) {
		why, next := "it was booked with "+closedBase+", which opens no ports to the public", api.Step("change its rolls as well%s", api.Hint("--rolls"))
		if w.r.Placed() {
			next = wording.Do("open the port on the frontend by hand: its /etc/nftables.d/README says how")
		}
		return w.conflict(why, next)
	}
	w.note("expose", from, to, api.HowInPlace, "the frontend's firewall follows within seconds, if it runs; connections that are open stay")
	return nil
}
