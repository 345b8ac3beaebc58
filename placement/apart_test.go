package placement

import (
	"fmt"
	"slices"
	"testing"

	"vcn/internal/calendar"
)

func TestVolumesThatAreToLieApartShareAHostOnlyIfTheyMust(t *testing.T) {
	hosts := []Host{{ID: "c", Compute: true, Capacity: calendar.Amounts{calendar.Cores: 8}}, {ID: "large", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 9000 * gib}},
		{ID: "s1", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 100 * gib}}, {ID: "s2", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 50 * gib}}}
	for _, c := range []struct {
		size int64
		pin  string // of the first one
		want []string
	}{
		{20, "", []string{"large", "s1", "s2"}},
		{20, "large", []string{"large", "s1", "s2"}},
		{60, "", []string{"large", "large", "s1"}},
		{5000, "", nil},
	} {
		for _, policy := range []Policy{Spread, Pack} {
			r := Request{From: hour(1), Until: hour(2), Policy: policy}
			for i := range 3 {
				r.Nodes = append(r.Nodes, NodeRequest{Name: fmt.Sprint("data-", i), Needs: calendar.Amounts{calendar.Cores: 1}, Disk: calendar.Amounts{calendar.Storage: c.size * gib}, Apart: true})
			}
			r.Nodes[0].Storage = c.pin
			p, err := New(hosts, nil).Plan(r)
			var got []string
			for _, n := range p.Nodes {
				got = append(got, n.Storage)
			}
			if slices.Sort(got); !slices.Equal(got, c.want) {
				t.Errorf("%+v, %s: %v, %v", c, policy, got, err)
			}
		}
	}
}
