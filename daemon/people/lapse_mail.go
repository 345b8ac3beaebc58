package people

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

// LapseMail returns the mail for an event that announces or reports a lapse of roles. ok is false for any other event,
// for a person without an address, and if the person has logged in since.
func (svc *Service) LapseMail(v *fsm.View, e model.Event) (address, text string, ok bool) {
	p, _ := v.Person(e.Person)
	switch {
	case e.Kind == fsm.EventRolesLapsing && p.LapseWarned:
		text = fmt.Sprintf(lapsingMail, p.NextLapse().UTC().Format("2006-01-02 15:04 MST"), svc.howToLogIn(&p))
	case e.Kind == fsm.EventRolesLapsed && p.HasLapsed():
		text = fmt.Sprintf(lapsedMail, svc.howToLogIn(&p))
	}
	address = notice.Address(&p)
	return address, text, text != "" && address != ""
}

func (svc *Service) howToLogIn(p *model.Person) string {
	if p.Issuer == api.IssuerInvited {
		return "ask a manager of your project for a new link, and open it"
	}
	return "log in once at " + cmp.Or(svc.site, "the site's pages") + ", or with vcnctl login"
}
