package world

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// In the worlds of members.go all clusters have the account of lina, whose link is mailed now and then.

var lina = api.User{Name: "lina", Link: true, Person: api.Identity{Mail: "lina@example.org"}}

// linkMails has the links that lina has got, by their addresses.
type linkMails map[string]bool

const worldSite = "https://vcn.example.org"

// mailLink is the mail system. Now and then it does not take a mail.
func (w *World) mailLink(_ context.Context, m control.LinkMail) error {
	if w.rng.IntN(8) == 0 {
		return errors.New("the mail system is busy")
	}
	w.links[m.URL] = true
	return nil
}

// mailLina mails the link of lina, or a new one.
func (p *people) mailLina(ctx context.Context, c *control.Control, r model.Reservation) {
	req := api.LinksRequest{Accounts: []string{lina.Name}, Mail: true, Replace: p.w.rng.IntN(2) == 0}
	p.hears("mail a link", nil, c.MakeLinks(ctx, somebody(), r.Course(), req))
}

// check fails if the state calls a link mailed that nobody has got, or if a link has ended before its cluster.
func (got linkMails) check(before, v *fsm.View) error {
	for r := range v.EachReservation() {
		_, had := before.Link(r.Course(), lina.Name)
		switch l, has := v.Link(r.Course(), lina.Name); {
		case had && !has && r.Live():
			return fmt.Errorf("%s has lost its link", r.Name)
		case l.Mail.State == api.LinkMailed && !got[worldSite+api.PathPersonal+l.Code]:
			return fmt.Errorf("the state says that the link of %s was mailed, and nobody got it", r.Name)
		}
	}
	return nil
}

// linkDebts lists the first mail of a link that is due.
func linkDebts(v *fsm.View, now time.Time) []debt {
	l, ok := v.NextLinkToMail()
	if !ok || l.Mail.Due.After(now) {
		return nil
	}
	return []debt{{fmt.Sprintf("the link of %s is not mailed, and was due at %s", v.CourseName(l.Course), l.Mail.Due), examineEvery}}
}
