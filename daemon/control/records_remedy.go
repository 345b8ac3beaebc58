package control

import "vcn/api"

// RecordsRemedy says how the records of a project can shrink, in the words with which a full project is refused.
func (c *Control) RecordsRemedy(project string) api.Text {
	m, _ := c.cfg.State.View().Meta()
	next := recordsProblem(project, c.cfg.State.RecordSizes(project), m.Policy.RecordsLimit()).Next
	return api.Stored(next).With(api.Verbatim("vcnctl policy set --records-max SIZE"))
}
