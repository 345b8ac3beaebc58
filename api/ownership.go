package api

// Private reports whether the volume is a home that its person has not shared.
func (v Volume) Private() bool { return v.Person != "" && !v.Shared }

// VolumeHandOver asks that a volume becomes another person's home, or a volume of its project.
type VolumeHandOver struct {
	To        string `json:"to,omitempty" doc:"a member or manager of the project, by id, subject, name, mail address or account name"`
	ToProject bool   `json:"toProject,omitempty" doc:"instead of to: it becomes a volume of the project, which every member may mount and delete"`
}

// Validate checks what can be checked without the volume.
func (r VolumeHandOver) Validate() []FieldError {
	var c checker
	if (r.To != "") == r.ToProject {
		c.bad("to", r.To, "either a member of the project or the project itself, but not both")
	}
	return c.errs
}

// Restriction names a private home that restricts what the caller may do with a cluster.
type Restriction struct {
	Volume     string `json:"volume" doc:"name of the home, or of its snapshot"`
	PersonName string `json:"personName"`
}
