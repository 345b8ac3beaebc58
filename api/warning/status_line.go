package warning

import (
	"slices"
	"strings"

	"vcn/api"
)

// StatusLine returns a line that the state stores about a reservation: a condition, a patch warning, or the message of
// the reservation or of a node. The words of such lines are fixed by the log format. StatusLine works out from the
// reservation's fields which commands they can quote, and marks those as code.
func StatusLine(r api.Reservation, line string) api.Text {
	var known []api.Text
	for _, d := range r.Data {
		known = append(known, d.LostParts)
	}
	// Later nodes come first, so that compute-1 is not taken for the beginning of compute-10.
	for _, n := range slices.Backward(r.Nodes) {
		if strings.Contains(line, n.Name) {
			known = append(known, nodeCommands(r.Name, n.Name)...)
		}
	}
	return api.Stored(line).With(append(known, api.Verbatim("vcnctl node reinstall %s NODE", r.Name), api.Verbatim("--allow-data-loss %s", r.Name),
		api.Verbatim("vcnctl volume list --deleted"), api.Text{{Kind: api.PartHint, Value: " (vcnctl node restart)"}})...)
}

func nodeCommands(cluster, node string) []api.Text {
	return []api.Text{
		api.Verbatim("vcnctl node reinstall %s %s --allow-data-loss %[1]s", cluster, node),
		api.Verbatim("vcnctl node console %s %s", cluster, node),
		api.Verbatim("vcnctl node stop %s %s --now", cluster, node),
		api.Verbatim("vcnctl node restart %s %s --now", cluster, node),
	}
}

// CheckLine returns a remedy or a remark that the state stores about the check of a host, with its commands as code.
func CheckLine(line string) api.Text {
	return api.Stored(line).With(api.Verbatim("vcnctl host check --all"), api.Verbatim("vcnctl host check"), api.Verbatim("vcnctl events"),
		api.Verbatim("vcnctl doctor"), api.Verbatim("vcnctl pool list"), api.Verbatim("journalctl -u vcnd"))
}
