package notify

import (
	"bytes"
	"context"
	"fmt"
	netmail "net/mail"
	"regexp"
	"strings"
	"time"
	"unicode"

	gomail "github.com/wneessen/go-mail"
	"golang.org/x/net/idna"
)

const (
	addressBytesMax = 254 // RFC 5321 4.5.3.1.3, without the brackets
	localBytesMax   = 64
	subjectTextMax  = 120 // bytes of the text's first line
)

// localPattern is part of dot-atom: docs/design/access.md says what is left out.
var localPattern = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_+=~'-]*(\.[A-Za-z0-9_+=~'-]+)*$`)

// CheckMail tells whether an address, without a name, is one that mail is sent to.
// Errors wrap ErrRefused.
func CheckMail(address string) error {
	local, domain, ok := strings.Cut(address, "@")
	if !ok || len(address) > addressBytesMax || len(local) > localBytesMax ||
		!localPattern.MatchString(local) || !isName(strings.ToLower(domain)) {
		return fmt.Errorf("mail address %q: want name@domain in ASCII, at most %d bytes: %w", clip(address), addressBytesMax, ErrRefused)
	}
	return nil
}

func (s *Sender) checkRecipient(address string) error {
	if len(s.cfg.MailCommand) == 0 {
		return fmt.Errorf("mail is off: no command is configured: %w", ErrRefused)
	}
	_, err := Recipient(address)
	return err
}

// Recipient returns the address to which mail for a person is sent: an international domain is in its ASCII form.
// Errors wrap ErrRefused.
func Recipient(address string) (string, error) {
	local, domain, _ := strings.Cut(address, "@")
	if isInternational := strings.ContainsFunc(domain, func(r rune) bool { return r > unicode.MaxASCII }); isInternational && len(address) <= addressBytesMax {
		if ascii, err := idna.Lookup.ToASCII(domain); err == nil {
			address = local + "@" + ascii
		}
	}
	return address, CheckMail(address)
}

// mail delivers by the command.
func (s *Sender) mail(ctx context.Context, m Message) error {
	return s.mailText(ctx, m, s.subject(m), s.text(m))
}

func (s *Sender) mailText(ctx context.Context, m Message, subject, text string) error {
	if err := s.checkRecipient(m.Mail); err != nil {
		return err
	}
	b, err := s.compose(m, subject, text)
	if err != nil {
		return fmt.Errorf("compose mail: %w: %w", err, ErrRefused)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.MailTimeout)
	defer cancel()
	if err := run(ctx, s.cfg.MailCommand, b); err != nil {
		return fmt.Errorf("mail by %s: %w", s.cfg.MailCommand[0], err)
	}
	return nil
}

// compose returns the mail with LF at the end of each line. Its body is quoted-printable, which people can read as it is.
// Some mail programs change a line that starts with "." or "From ", or end the mail there, so such a body is sent as base64.
func (s *Sender) compose(m Message, subject, text string) ([]byte, error) {
	b, err := s.encode(m, subject, text, gomail.EncodingQP)
	if bytes.Contains(b, []byte("\n.")) || bytes.Contains(b, []byte("\nFrom ")) {
		return s.encode(m, subject, text, gomail.EncodingB64)
	}
	return b, err
}

// encode returns the mail in one transfer encoding. The sender and the ID were checked by clean and New.
func (s *Sender) encode(m Message, subject, text string, encoding gomail.Encoding) ([]byte, error) {
	to, err := Recipient(m.Mail)
	if err != nil {
		return nil, err
	}
	msg := gomail.NewMsg(gomail.WithEncoding(encoding), gomail.WithNoDefaultUserAgent())
	msg.FromMailAddress(&netmail.Address{Name: s.cfg.Site, Address: s.cfg.MailFrom})
	msg.ToMailAddress(&netmail.Address{Address: to})
	msg.Subject(literalSubject(subject))
	msg.SetDateWithValue(m.Time.UTC())
	msg.SetMessageIDWithValue(m.ID + "@" + s.domain)
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetGenHeader("X-Vcn-Event", m.Kind)
	msg.SetGenHeader("X-Vcn-Delivery", m.ID)
	msg.SetBodyString(gomail.TypeTextPlain, strings.ReplaceAll(text, "\n", "\r\n")) // RFC 2046 4.1.1 wants CRLF inside base64
	var b bytes.Buffer
	_, err = msg.WriteTo(&b)
	return bytes.ReplaceAll(b.Bytes(), []byte("\r\n"), []byte("\n")), err
}

// literalSubject returns a subject that mail readers show as it is. It breaks up "=?", which they would take for the
// start of an encoded word, and collapses spaces, which do not survive the folding of a header.
func literalSubject(subject string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(subject, "=?", "= ?")), " ")
}

func (s *Sender) subject(m Message) string {
	what, _, _ := strings.Cut(strings.TrimSpace(m.Text), "\n")
	what, cut := cutBytes(strings.ReplaceAll(what, "\t", " "), subjectTextMax)
	if what == "" {
		what = m.Kind
	}
	if cut {
		what += "…"
	}
	if first, _, _ := strings.Cut(what, " "); m.Name != "" && strings.TrimSuffix(first, ":") != m.Name { // most texts begin with it
		what = m.Name + ": " + what
	}
	return "[" + s.cfg.Site + "] " + what
}

func (s *Sender) text(m Message) string {
	var b strings.Builder
	if m.Text != "" {
		b.WriteString(strings.TrimRight(m.Text, "\n") + "\n\n")
	}
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%-12s %s\n", name+":", value)
		}
	}
	line("Reservation", m.Name)
	line("ID", m.Reservation)
	line("Project", m.Project)
	line("State", m.State)
	line("Start", showTime(m.Start, m.Zone))
	line("End", showTime(m.End, m.Zone))
	line("Event", m.Kind+" at "+showTime(m.Time, m.Zone))
	line("Site", s.cfg.Site)
	return b.String()
}

// showTime shows a time in a zone, and in UTC beside it. "Local" would be the
// leader's own, by chance.
func showTime(t time.Time, zone string) string {
	if t.IsZero() {
		return ""
	}
	utc := t.UTC().Format("2006-01-02 15:04 MST")
	z, err := time.LoadLocation(zone)
	if err != nil || zone == "" || zone == "UTC" || zone == "Local" {
		return utc
	}
	return t.In(z).Format("2006-01-02 15:04 MST") + " " + zone + " (" + utc + ")"
}
