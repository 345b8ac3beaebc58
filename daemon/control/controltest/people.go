package controltest

import (
	"crypto/rand"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Issuer is that of the provider of every Rig.
const Issuer = "https://id.example.org"

// Person logs somebody in who is in some groups, and returns the person's id. The name and the mail
// address follow from the subject.
func (r *Rig) Person(subject string, groups ...string) string {
	r.Apply2(fsm.SessionBegin{Session: model.Session{ID: api.SessionPrefix + rand.Text(), Hash: make([]byte, 32), Expires: r.Gossip.leaderNow().Add(time.Hour)},
		Claims: &fsm.Claims{Issuer: Issuer, Subject: subject, Name: "Dr " + subject, Mail: subject + "@example.org", Groups: groups}})
	return fsm.PersonID(Issuer, subject)
}

// Member adds a person to a project that exists. The person's profile has the subject as its account, and Key.
func (r *Rig) Member(project, subject string, role api.ProjectRole) string {
	id := r.Person(subject)
	r.Apply2(fsm.ProfileSet{Person: id, Account: subject, Keys: []string{Key}})
	r.Apply2(fsm.MemberSet{Member: model.Member{Project: project, Person: id, Role: role}})
	return id
}
