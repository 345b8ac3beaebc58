package control

import (
	"cmp"
	"fmt"

	"vcn/api"
	"vcn/daemon/notice"
	"vcn/fsm"
	"vcn/fsm/model"
)

// The mails about a lapse. Their first line is the subject. They have no word that a person has chosen, because the
// address need not be verified.
const (
	lapsingMail = `Log in before %s, or you lose access

You have not logged in for a long time. Work by ssh or with a token does not count.
Without a login you lose roles at that time, and with them your accounts in clusters,
your running jobs and the tokens that you made. No file is deleted.

To keep them, %s.`

	lapsedMail = `Your roles have lapsed

You have not logged in for too long. Your accounts in clusters and the tokens that rested
on your roles have ended. No file is deleted.

To get your roles back, %s.
Then make new tokens, and add your account again to the clusters that named it:
vcnctl user add CLUSTER --members ACCOUNT`
)

// lapseMessage returns the mail for an event that warns of a lapse, or tells of one. ok is false for any other event,
// for a person without an address, and if a login has overtaken the event.
func (c *Control) lapseMessage(v *fsm.View, e model.Event) (m Telling, ok bool) {
	p, _ := v.Person(e.Person)
	m = Telling{ID: messageID(e), Kind: e.Kind, Time: e.Time, Mail: notice.Address(&p)}
	switch {
	case e.Kind == fsm.EventRolesLapsing && p.LapseWarned:
		m.Text = fmt.Sprintf(lapsingMail, p.NextLapse().UTC().Format("2006-01-02 15:04 MST"), c.howToLogIn(&p))
	case e.Kind == fsm.EventRolesLapsed && p.HasLapsed():
		m.Text = fmt.Sprintf(lapsedMail, c.howToLogIn(&p))
	}
	return m, m.Text != "" && m.Mail != ""
}

func (c *Control) howToLogIn(p *model.Person) string {
	if p.Issuer == api.IssuerInvited {
		return "ask a manager of your project for a new link, and open it"
	}
	return "log in once at " + cmp.Or(c.cfg.Site, "the site's pages") + ", or with vcnctl login"
}
