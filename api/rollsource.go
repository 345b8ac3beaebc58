package api

// RollSource is a signed source of packages that a roll names for one system.
type RollSource struct {
	OS   string `json:"os"`
	Line string `json:"line" doc:"address, suite and components, as in sources.list(5)"`
}
