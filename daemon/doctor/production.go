package doctor

import "vcn/api"

// Lacks says which of the things that a production site needs are not set up.
type Lacks struct{ Backups, Mail, Certificate, AppsDomain bool }

// Advice returns what is lacking, each with the page of the manual that sets it up.
//
// Findings of the kind advice:
//   - "the site has no backups": No backup repository is configured.
//   - "the site has no certificate that browsers trust": Browsers show a warning when they open the web UI.
//   - "the site has no domain for notebooks": Browsers cannot open the web applications of clusters.
func (l Lacks) Advice() (advice []api.Finding) {
	for _, need := range []struct {
		lacking           bool
		problem, settings string
		manual            string
	}{
		{lacking: l.Backups, problem: "the site has no backups, so a lost disk loses homes and volumes",
			settings: "backup", manual: "docs/howto/backups.md"},
		{lacking: l.Mail, problem: MailProblem,
			settings: "notify.mailCommand", manual: "docs/howto/login.md#send-mail"},
		{lacking: l.Certificate, problem: "the site has no certificate that browsers trust, so they warn of it",
			settings: "pages.acme", manual: "docs/howto/login.md#a-certificate-that-browsers-trust"},
		{lacking: l.AppsDomain, problem: "the site has no domain for notebooks and other web applications, so browsers cannot open them",
			settings: "pages.apps", manual: "docs/howto/login.md#a-domain-for-notebooks"},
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
