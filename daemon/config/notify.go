package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"vcn/api"
	"vcn/daemon/notify"
)

// Notify is how owners are told what happens to their reservations. It is
// the same on every host, as any may lead.
type Notify struct {
	// MailCommand gets each mail on its stdin, without a shell; default: no mail.
	MailCommand []string `json:"mailCommand,omitempty"`
	MailFrom    string   `json:"mailFrom,omitempty"`    // sender of mails; needed with mailCommand
	MailTimeout string   `json:"mailTimeout,omitempty"` // time for one mail, 1s-5m; default 30s
	// OperatorMail is an address that gets the mails to operators, such as that of a damaged repository of backups.
	// People who are operators get them too; default: only they do.
	OperatorMail string `json:"operatorMail,omitempty"`
	// WebhookAllow is what webhooks may reach although it is not public: names,
	// *.example.com, addresses, CIDRs; default: nothing.
	WebhookAllow    []string `json:"webhookAllow,omitempty"`
	WebhookDisabled bool     `json:"webhookDisabled,omitempty"` // true sends no webhooks; default false
	WebhookTimeout  string   `json:"webhookTimeout,omitempty"`  // time for one delivery, 1s-1m; default 10s
	WebhookCAFile   string   `json:"webhookCAFile,omitempty"`   // CA certificates in PEM; default: the system's
	// SecretFile is the file with the key of webhook signatures, at least 16 bytes. Each
	// project's key is derived from it; default: webhooks are not signed.
	SecretFile string `json:"secretFile,omitempty"`
	Site       string `json:"site,omitempty"` // name of this installation in messages; default vcn
}

const notifySecretBytesMax = 4096

// checkNotify checks what needs no file.
func (c *Config) checkNotify(bad func(field string, value any, want string)) {
	n := c.Notify
	if len(n.MailCommand) > 0 {
		if !filepath.IsAbs(n.MailCommand[0]) {
			bad("notify.mailCommand", n.MailCommand[0], "an absolute path first, such as /usr/sbin/sendmail")
		}
		if notify.CheckMail(n.MailFrom) != nil {
			bad("notify.mailFrom", n.MailFrom, "an address, because there is a mailCommand")
		}
	}
	if n.OperatorMail != "" && (len(n.MailCommand) == 0 || notify.CheckMail(n.OperatorMail) != nil) {
		bad("notify.operatorMail", n.OperatorMail, "one address, and a notify.mailCommand that sends to it")
	}
	for _, f := range []struct {
		name, value string
		most        time.Duration
	}{{"notify.mailTimeout", n.MailTimeout, 5 * time.Minute}, {"notify.webhookTimeout", n.WebhookTimeout, time.Minute}} {
		if d, err := api.ParseDuration(f.value); f.value != "" && (err != nil || d < time.Second || d > f.most) {
			bad(f.name, f.value, "1s to "+api.FormatDuration(f.most))
		}
	}
	for _, f := range []struct{ name, value string }{{"notify.webhookCAFile", n.WebhookCAFile}, {"notify.secretFile", n.SecretFile}} {
		if f.value != "" && !filepath.IsAbs(f.value) {
			bad(f.name, f.value, "an absolute path")
		}
	}
}

// Secret reads the key of webhook signatures from SecretFile.
func (n Notify) Secret() ([]byte, error) {
	b, err := os.ReadFile(n.SecretFile)
	if err != nil {
		return nil, fmt.Errorf("read notify.secretFile: %w", err)
	}
	if len(b) < notify.SecretBytesMin || len(b) > notifySecretBytesMax {
		return nil, fmt.Errorf("read notify.secretFile: it has %d bytes, want %d-%d", len(b), notify.SecretBytesMin, notifySecretBytesMax)
	}
	return b, nil
}

// WebhookKey returns the key with which a project verifies the signatures of its webhooks.
func (n Notify) WebhookKey(project string) (string, error) {
	if n.SecretFile == "" {
		return "", errors.New("notify.secretFile is not set: webhooks are not signed")
	}
	secret, err := n.Secret()
	if err != nil {
		return "", err
	}
	return notify.ProjectKey(secret, project), nil
}
