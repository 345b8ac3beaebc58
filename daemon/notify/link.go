package notify

import (
	"context"
	"fmt"
	"time"
)

// Link is the mail that gives a person their personal link. Whoever asks for it chooses the address
// and three names, and no other word. So it is of no use for spam.
type Link struct {
	ID                       string // as that of a Message
	Time                     time.Time
	To                       string
	Course, Project, Account string // names without dots and spaces
	URL                      string
}

const linkText = `You have the account %s on the cluster %s (project %s).
This is your personal link:

%s

It opens your page, with the dates, a terminal and your files. A browser is enough.
Keep this mail, because the link works for all dates. Do not pass it on: whoever
has the link can work as you.

If you did not expect this mail, you can ignore it.
`

// SendLink mails a link, with one try. Errors wrap ErrRefused or ErrLater.
func (s *Sender) SendLink(ctx context.Context, l Link) error {
	m, err := Message{ID: l.ID, Kind: "link", Time: l.Time, Mail: l.To}.clean()
	if err != nil {
		return err
	}
	return s.mailText(ctx, m, "["+s.cfg.Site+"] Your link to "+l.Course, fmt.Sprintf(linkText, l.Account, l.Course, l.Project, l.URL))
}
