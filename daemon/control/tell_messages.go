package control

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/notice"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// messagesOf returns the messages about some events and reminders. Events before oldest go only to the receivers that
// notify names.
func (c *Control) messagesOf(v *fsm.View, events []model.Event, oldest time.Time) []Telling {
	b := outbox{operatorMail: c.cfg.OperatorMail}
	for _, group := range groupLosses(events) {
		e := group[0]
		if address, text, ok := c.people.LapseMail(v, e); ok {
			b.all = append(b.all, Telling{ID: messageID(e), Kind: e.Kind, Time: e.Time, Mail: address, Text: text})
		}
		b.all = append(b.all, c.operatorMessages(v, e)...)
		b.all = append(b.all, c.tokenMessages(v, e)...)
		if !notice.MayConcern(e) {
			continue
		}
		n := notice.Of(v, e)
		n.Joined = group[1:]
		b.addSubscribers(n)
		if !e.Time.Before(oldest) {
			b.addPeople(n)
		}
	}
	return b.messages()
}

// outbox collects the messages of one page, and joins the mails that have one cause.
type outbox struct {
	all          []Telling
	joined       map[mailCause]*joinedMail
	operatorMail string // see Config.OperatorMail
}

// mailCause is equal for the notices that share a mail.
type mailCause struct {
	address string
	subject string // id of a series or a reservation; empty for volumes that no cluster has
	kind    string // empty if notices of all kinds share the mail
	index   uint64 // 0 for a series, whose occurrences change in several entries
}

// joinedMail is a mail to which more notices may be added.
type joinedMail struct {
	at       int             // in outbox.all
	clusters map[string]bool // that it is about
}

// causeOf returns the cause of a notice: the log entry, or for a series the kind of event.
func causeOf(n *notice.Notice, address string) mailCause {
	address = strings.ToLower(address)
	if n.Cluster.Series != "" {
		return mailCause{address: address, subject: n.Cluster.Series, kind: n.Topic()}
	}
	return mailCause{address: address, subject: n.Reservation, index: n.Index}
}

// addSubscribers adds the messages for the receivers that notify names. They get one for each event, except that the
// occurrences of a series share their mails.
func (b *outbox) addSubscribers(n *notice.Notice) {
	to, m := n.Subscribed(), messageAbout(n)
	if to.Webhook != "" {
		call := m
		call.Webhook, call.Text = to.Webhook, n.Text().String()
		b.all, m.ID = append(b.all, call), m.ID+"-"+shortHash(to.Mail)
	}
	if to.Mail == "" {
		return
	}
	m.Mail, m.Text, m.Zone = to.Mail, mailText(n.Text(), n.Zone()), n.Zone()
	if cause := causeOf(n, to.Mail); n.Cluster.Series == "" || !b.join(cause, n, m.Text) {
		b.open(cause, n)
		b.all = append(b.all, m)
	}
}

// mailText formats a text for a mail. Its times are in the named zone, or in UTC if the name is empty.
func mailText(t api.Text, zone string) string {
	return wording.Reader{Medium: wording.Mail, Zone: plan.Zone(zone)}.Format(t)
}

// addPeople adds the mails for those who are told without any setting. Nobody gets two texts about one event.
func (b *outbox) addPeople(n *notice.Notice) {
	reached := map[string]bool{"": true, strings.ToLower(n.Subscribed().Mail): true}
	add := func(m Telling, address, text string) {
		cause := causeOf(n, address)
		if reached[cause.address] {
			return
		}
		if reached[cause.address] = true; !b.join(cause, n, text) {
			b.open(cause, n)
			m.ID, m.Mail, m.Text, m.Zone = m.ID+"-"+shortHash(address), address, text, n.Zone()
			b.all = append(b.all, m)
		}
	}
	about, why := messageAbout(n), ""
	if n.ForOperators() {
		if _, toldAlready := operatorAdvice[n.Kind]; toldAlready {
			return
		}
		why = fmt.Sprintf("\nYou get this mail as an operator, because neither the owner nor a manager of project %s has a mail address.", about.Project)
	}
	for _, p := range n.People() {
		add(about, notice.Address(&p), mailText(n.TextFor(&p), n.Zone())+why)
	}
	if why != "" {
		add(about, b.operatorMail, mailText(n.TextWithoutFiles(), n.Zone())+why)
	}
	students, text := n.ToStudents()
	for _, address := range students {
		add(Telling{ID: about.ID, Kind: n.Kind, Time: n.Time}, address, text)
	}
}

// open notes that the next message is the mail about a cause.
func (b *outbox) open(cause mailCause, n *notice.Notice) {
	if b.joined == nil {
		b.joined = map[mailCause]*joinedMail{}
	}
	b.joined[cause] = &joinedMail{at: len(b.all), clusters: map[string]bool{n.Reservation: true}}
}

// join adds the new lines of a text to the mail about a cause. It returns false if there is no such mail.
func (b *outbox) join(cause mailCause, n *notice.Notice, text string) bool {
	j := b.joined[cause]
	if j == nil {
		return false
	}
	m := &b.all[j.at]
	j.clusters[n.Reservation] = true
	had := strings.Split(m.Text, "\n")
	for line := range strings.SplitSeq(text, "\n") {
		if !slices.Contains(had, line) {
			m.Text += "\n" + line
		}
	}
	return true
}

// messages returns all messages. A mail about several clusters of a series says so after its subject.
func (b *outbox) messages() []Telling {
	for _, j := range b.joined {
		if m := &b.all[j.at]; len(j.clusters) > 1 {
			subject, rest, _ := strings.Cut(m.Text, "\n")
			m.Text = fmt.Sprintf("%s\nThis concerns %d bookings of the series.\n%s", subject, len(j.clusters), rest)
		}
	}
	return b.all
}

// messageAbout returns the message about a notice, without a text and a receiver.
func messageAbout(n *notice.Notice) Telling {
	r := &n.Cluster
	return Telling{ID: messageID(n.Event), Kind: n.Kind, Time: n.Time, Reservation: r.ID, Name: r.Name, Project: fsm.ProjectName(n.ProjectID()),
		State: string(r.State), Start: r.Start, End: r.End, Zone: r.Zone}
}

// messageID returns the id of the messages about an event or a reminder. It is the same under each leader.
func messageID(e model.Event) string {
	if isReminder := e.Index == 0; isReminder {
		return fmt.Sprintf("reminder-%d-%s", e.Time.Unix(), shortHash(e.Project+e.Reservation+e.Kind+string(e.Data.Args)+e.StoredText))
	}
	return fmt.Sprintf("%d-%d", e.Index, e.Sub)
}

// shortHash returns a part of a message's id that is the same under each leader.
func shortHash(s string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(s))) }

// groupLosses groups the events about the disks that a cluster has lost together, and those about the nodes that a host
// has cut off together. There may be hundreds. Each other event is a group of its own.
func groupLosses(page []model.Event) (groups [][]model.Event) {
	for _, e := range page {
		if last := len(groups) - 1; last >= 0 && sameLoss(groups[last][0], e) {
			groups[last] = append(groups[last], e)
		} else {
			groups = append(groups, []model.Event{e})
		}
	}
	return groups
}

func sameLoss(a, b model.Event) bool {
	if a.Kind != "node.disk_lost" && a.Kind != "node.cut_off" {
		return false
	}
	return a.Kind == b.Kind && a.Index == b.Index && a.Reservation == b.Reservation
}
