package placement

import (
	"testing"

	"vcn/internal/calendar"
)

func TestFrontendsVolumeGoesToTheStoreOfTheHomesIfThatCanTakeIt(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(homes *Host, frontend *NodeRequest)
		want string
	}{
		"it has room":          {func(*Host, *NodeRequest) {}, "homes"},
		"it is too small":      {func(_ *Host, n *NodeRequest) { n.Disk[calendar.Storage] = 31 * gib }, "large"},
		"it is cordoned":       {func(h *Host, _ *NodeRequest) { h.Unusable = "cordoned" }, "large"},
		"it is nearly full":    {func(h *Host, _ *NodeRequest) { h.NoDisks = "full" }, "large"},
		"it has another class": {func(_ *Host, n *NodeRequest) { n.DiskClass = "fast" }, "large"},
		"the volume exists":    {func(_ *Host, n *NodeRequest) { n.Storage = "large" }, "large"},
	} {
		hosts := []Host{{ID: "homes", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 30 * gib}},
			{ID: "large", Gateway: true, Compute: true, Storage: true, DiskClass: "fast", Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Storage: 900 * gib}}}
		node := NodeRequest{Needs: calendar.Amounts{calendar.Cores: 1}, Disk: calendar.Amounts{calendar.Storage: 10 * gib}}
		r := Request{From: hour(1), Until: hour(2), HomeStore: "homes", Nodes: []NodeRequest{node, node}}
		r.Nodes[0].Name, r.Nodes[0].Frontend, r.Nodes[1].Name = "frontend", true, "worker"
		c.edit(&hosts[0], &r.Nodes[0])
		p, err := New(hosts, nil).Plan(r)
		if err != nil || p.Nodes[0].Storage != c.want || p.Nodes[1].Storage != "large" {
			t.Errorf("%s: %+v, %v; want the frontend's volume on %s, and the worker's on large", name, p, err, c.want)
		}
	}
}
