package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// LinkMailer hands the mail of a personal link to the site's mail system, with one try. An error
// wraps ErrUntellable if no later try can work.
type LinkMailer func(context.Context, LinkMail) error

// LinkMail is all that such a mail says. Its names have only small letters, digits, '-' and '_'.
type LinkMail struct {
	ID                       string // the same on each try
	Time                     time.Time
	To                       string
	Course, Project, Account string
	URL                      string
}

// ErrMailAddress is a LinkMailer's answer if vcn itself sends no mail to the address.
var ErrMailAddress = errors.New("vcn cannot send mail to this address: it needs a valid domain, and before the @ only ASCII letters, digits and . _ - + = ~ '")

const noLinkMail = "this site cannot mail links"

func (c *Control) mailsLinks() bool { return c.cfg.MailLink != nil && c.cfg.Site != "" }

// linkMailTask mails one link in each round, and records that before the next. So the loss of a leader
// repeats at most one mail. It waits for the mail system, which holds up no other task.
type linkMailTask struct {
	c     *Control
	tried *fsm.LinkMailed // is not in the state yet
}

func (t *linkMailTask) wakes(v *fsm.View, _ lastRound) time.Duration {
	if l, ok := v.NextLinkToMail(); ok {
		return l.Mail.Due.Sub(t.c.now())
	}
	return Never
}

func (t *linkMailTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	if t.tried == nil {
		l, ok := v.NextLinkToMail()
		if !ok || l.Mail.Due.After(t.c.now()) {
			return Next{}, nil
		}
		t.tried = &fsm.LinkMailed{Course: l.Course, Account: l.Account, Asked: l.Mail.Asked}
		t.tried.Why, t.tried.Later = t.send(ctx, v, l)
	}
	if _, err := t.c.apply(ctx, *t.tried); err != nil && !errors.Is(err, fsm.ErrChanged) {
		return Next{Rest: tellPace, Poll: tellPace}, fmt.Errorf("note the mail of a link: %w", err)
	}
	t.tried = nil
	return Next{}, nil
}

// send returns why a mail has failed, for the members of its project. What the mail system has said
// is for the operator, and goes to the log.
func (t *linkMailTask) send(ctx context.Context, v *fsm.View, l model.Link) (why string, later bool) {
	if !t.c.mailsLinks() {
		return noLinkMail, false
	}
	if p, _ := v.Project(l.Project); p.Suspended != "" {
		return "the project is suspended", false
	}
	err := t.c.cfg.MailLink(ctx, LinkMail{ID: fmt.Sprintf("%s.%s.%d", l.Course, l.Account, l.Mail.Asked.UnixNano()), Time: l.Mail.Asked, To: l.Person.Mail,
		Course: v.CourseName(l.Course), Project: l.Project, Account: l.Account, URL: t.c.cfg.Site + api.PathPersonal + l.Code})
	if err == nil {
		return "", false
	}
	t.c.cfg.Log.Warn("cannot mail a link", "course", l.Course, "account", l.Account, "err", api.HideIn(err.Error()))
	if errors.Is(err, ErrMailAddress) {
		return ErrMailAddress.Error(), false
	}
	if errors.Is(err, ErrUntellable) {
		return "the mail system has refused this mail; check the address", false
	}
	return "the mail system has not taken the mail", true
}
