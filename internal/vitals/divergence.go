package vitals

// Divergence describes Raft peers whose states differ at one index of the log.
type Divergence struct {
	Index uint64 `json:"index"`
	// Groups lists the ids of the compared hosts. Hosts with equal states are in one group.
	Groups [][]string `json:"groups"`
	// Tables lists the tables that are not the same on all of them.
	Tables []string `json:"tables"`
}

// Majority returns the group that has more than half of the compared hosts, or nil.
func (d *Divergence) Majority() []string {
	compared := 0
	for _, group := range d.Groups {
		compared += len(group)
	}
	for _, group := range d.Groups {
		if len(group) > compared/2 {
			return group
		}
	}
	return nil
}
