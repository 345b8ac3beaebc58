package api

import "time"

// Plan is the answer to a dry run: what would be booked.
type Plan struct {
	Start     time.Time `json:"start"`
	End       time.Time `json:"end"`
	Provision time.Time `json:"provision"`
	Lead      string    `json:"lead" doc:"estimated time to provision"`
	Nodes     []Node    `json:"nodes"`
	OS        string    `json:"os,omitempty" doc:"operating system of the nodes"`
	Rolls     []string  `json:"rolls"`
	Packages  []string  `json:"packages,omitempty" doc:"Debian packages beside those of the rolls"`
	Images    []Image   `json:"images"`
	Expected  time.Time `json:"expected" doc:"when it is expected to be usable"`
	Moved     int       `json:"moved,omitempty" doc:"how many bookings of others would move to other hosts, to make room; they have not begun, and lose nothing"`
	Unchecked string    `json:"unchecked,omitempty" doc:"why it is not known whether its packages can be installed"`
	Warning   string    `json:"warning,omitempty" doc:"a warning about the plan, such as that the frontend is too small"`
	Cost      *Cost     `json:"cost,omitempty"`
	Reach     []string  `json:"reach,omitempty" doc:"only of a closed cluster: what it may connect to"`
	ReachFrom []string  `json:"reachFrom,omitempty" doc:"only of a closed cluster: who may connect to its frontend"`

	WarningDetails []Warning `json:"warningDetails,omitempty" doc:"the warnings that warning joins, with their kinds and parts"`

	Sizes *GrownSizes `json:"sizes,omitempty" doc:"only if sizes that the specification leaves out have grown beyond their least defaults"`

	Inherited Inherited `json:"inherited,omitzero" doc:"only in the answer to adding an occurrence to a series: where its accounts come from"`
}

// Warn adds the warnings that are not empty.
func (p *Plan) Warn(warnings ...Warning) {
	for _, w := range warnings {
		if w.Message != "" {
			p.WarningDetails = append(p.WarningDetails, w)
			p.Warning = JoinWarnings(p.WarningDetails).String()
		}
	}
}

// WarningText returns all warnings of the plan as one message.
func (p Plan) WarningText() Text { return TextOf(p.Warning, JoinWarnings(p.WarningDetails)) }
