package fsm

import (
	"vcn/api"
	"vcn/fsm/model"
)

// The weight of a record estimates its bytes in a snapshot. Unlike the length of its encoding, the weight is the same in all
// releases, so Apply can depend on it. It counts each part that an owner can make large.

// The weights of the parts of a record, without their texts.
const (
	rowWeight     = 2000
	nodeWeight    = 400
	accountWeight = 70
	textWeight    = 3 // quotes and a comma
)

// weightOf returns the weight of a reservation. An occurrence that is whole also carries the row of its series.
func (t *tx) weightOf(r *model.Reservation) int {
	weight := rowWeight + len(r.Nodes)*nodeWeight + weightOfSpec(&r.Spec)
	for _, u := range r.Users {
		weight += accountWeight + len(u.Name) + weightOfTexts(u.Keys...)
	}
	for _, c := range r.Codes {
		weight += 2*accountWeight + len(c.Account) + weightOfPerson(c.Person)
	}
	for name, person := range r.Left {
		weight += len(name) + weightOfPerson(person)
	}
	weight += len(r.LeftMembers) * accountWeight
	if s, ok := get(t.reader, tabSeries, key(r.Series)); ok && !r.Trimmed && s.Spec.Slot.Repeat != "" {
		if weight += weightOfSpec(&s.Spec); s.Ceiling != nil {
			weight += weightOfAccounts(s.Ceiling.Users)
		}
	}
	return weight
}

func weightOfSpec(s *api.Spec) int {
	weight := weightOfAccounts(s.Users) + weightOfAccounts(s.Each) + len(s.Workers)*nodeWeight + weightOfTexts(s.UserData)
	for _, texts := range [][]string{s.Packages, s.KeepPaths, s.Expose, s.Reach, s.ReachFrom, s.Slot.Except} {
		weight += weightOfTexts(texts...)
	}
	if s.Run != nil {
		weight += weightOfTexts(s.Run.Dir) + weightOfTexts(s.Run.Command...) + weightOfTexts(s.Run.Fetch...)
	}
	if s.Notify != nil {
		weight += weightOfTexts(s.Notify.Webhook, s.Notify.Mail)
	}
	return weight
}

func weightOfAccounts(users []api.User) (weight int) {
	for _, u := range users {
		weight += accountWeight + len(u.Name) + len(u.Member) + weightOfTexts(u.Keys...) + weightOfPerson(u.Person)
	}
	return weight
}

func weightOfPerson(p api.Identity) int { return weightOfTexts(p.Name, p.Login, p.Mail, p.Number) }

// weightOfTexts counts the bytes that JSON may escape as six.
func weightOfTexts(texts ...string) (weight int) {
	for _, text := range texts {
		weight += textWeight + len(text)
		for _, b := range []byte(text) {
			switch {
			case b < ' ', b == '<', b == '>', b == '&', b == '"', b == '\\':
				weight += 5
			}
		}
	}
	return weight
}
