package doctor

import "vcn/api"

// Lacks says which of the things that a production site needs are not set up.
type Lacks struct{ Backups, Mail, Certificate, AppsDomain bool }

// Advice returns what is lacking, each with the page of the manual that sets it up.
func (l Lacks) Advice() (advice []api.Finding) {
	for _, need := range []struct {
		lacking           bool
		problem, settings string
		manual            string
	}{
		{l.Backups, "the site has no backups, so a lost disk loses homes and volumes", "backup", "docs/howto/backups.md"},
		{l.Mail, MailProblem, "notify.mailCommand", "docs/howto/notifications.md#setting-it-up-as-an-operator"},
		{l.Certificate, "the site has no certificate that browsers trust, so they warn of it", "pages.acme", "docs/howto/publish-web.md#a-certificate-that-browsers-trust"},
		{l.AppsDomain, "the site has no domain for notebooks and other web applications, so browsers cannot open them", "pages.apps", "docs/howto/publish-web.md#a-domain-for-web-applications"},
	} {
		if need.lacking {
			advice = append(advice, api.Finding{Kind: api.FindingAdvice, Problem: need.problem, Manual: need.manual}.
				WithRemedy("set %s in vcnd.yaml on every host, and restart vcnd", api.Verbatim("%s", need.settings)))
		}
	}
	return advice
}

// MailProblem says why a site needs mail.
const MailProblem = "the site cannot send mail, so nobody is warned before clusters and volumes are deleted"
