package plan

import (
	"fmt"

	"vcn/api"
)

// clusters returns one draft for each of the people who get a cluster of their own.
func (r *round) clusters(spec api.Spec, owner string) ([]*draft, error) {
	if err := r.validate(spec.Defaults()); err != nil {
		return nil, err
	}
	m, _ := r.state.View().Meta()
	if most := m.Policy.OrDefault().SeriesMax; len(spec.Each) > most {
		return nil, invalid("", []api.FieldError{api.WrongField("each", fmt.Sprintf("%d people", len(spec.Each)),
			api.Textf("at most %d, which the operator allows%s", most, api.Hint("vcnctl policy show")))})
	}
	var out []*draft
	booker := owner
	if len(spec.Users) == 0 { // the first account of each cluster is then its person's
		booker = ""
	}
	for _, u := range spec.Each {
		d, err := r.newDraft(spec.For(bindOwn(r.state.View(), spec.Project, owner, u, false)), booker)
		if err != nil {
			return nil, err
		}
		d.owner = owner
		out = append(out, d)
	}
	return out, nil
}
