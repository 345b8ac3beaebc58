package api

// Quota is what a project may hold at one instant. A limit that is left out is no limit.
type Quota struct {
	Cores    *int          `json:"cores,omitempty" doc:"of all nodes together"`
	Memory   *Quantity     `json:"memory,omitempty" doc:"of all nodes together"`
	Storage  *Quantity     `json:"storage,omitempty" doc:"of nodes' disks, parked disks and data volumes together"`
	Clusters *int          `json:"clusters,omitempty"`
	Longest  string        `json:"longest,omitempty" doc:"length of one slot, such as 30d"`
	Ahead    string        `json:"ahead,omitempty" doc:"how far ahead a slot may start, such as 180d"`
	Periods  []QuotaPeriod `json:"periods,omitempty" doc:"times with other limits; they do not overlap"`
}

// QuotaPeriod is a named time with other limits. A limit that is left out is that of the quota.
type QuotaPeriod struct {
	Name     string    `json:"name"`
	From     string    `json:"from" doc:"a date (UTC) or RFC 3339"`
	Until    string    `json:"until" doc:"the first date (UTC) or instant that is no longer in the period"`
	Cores    *int      `json:"cores,omitempty"`
	Memory   *Quantity `json:"memory,omitempty"`
	Storage  *Quantity `json:"storage,omitempty"`
	Clusters *int      `json:"clusters,omitempty"`
}

func (q Quota) validate(c *checker, at string) {
	if q.Cores != nil {
		c.number(at+".cores", *q.Cores, 0, 1<<30)
	}
}
