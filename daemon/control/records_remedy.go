package control

// RecordsRemedy says how the records of a project can shrink, in the words with which a full project is refused.
func (c *Control) RecordsRemedy(project string) string {
	m, _ := c.cfg.State.View().Meta()
	return recordsProblem(project, c.cfg.State.RecordSizes(project), m.Policy.RecordsLimit()).Next
}
