package webui

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// manualSection is a part of the manual that helps with an error.
type manualSection struct {
	page    string // such as docs/howto/costs.md#approval
	Heading string
}

// Path returns the address of the section.
func (m manualSection) Path() string { return manualPath(m.page) }

const troubleshooting = "docs/howto/troubleshooting.md"

var (
	helpWithAnything = manualSection{troubleshooting, "Troubleshooting"}
	helpWithLogin    = manualSection{troubleshooting + "#i-cannot-log-in", "I cannot log in"}
	helpWithLeader   = manualSection{troubleshooting + "#nothing-can-be-booked-or-changed", "Nothing can be booked or changed"}
	helpWithLimits   = manualSection{"docs/howto/costs.md#approval", "Approval"}
	helpWithRoom     = manualSection{"docs/howto/reserve.md#find-a-free-slot", "Find a free slot"}
	helpWithLoad     = manualSection{"docs/howto/api.md#rate-limits", "Rate limits"}
	helpWithConflict = manualSection{troubleshooting + "#a-change-is-refused", "A change is refused"}
)

// codeHelp has, for each code of the API, the section that helps and a title for errors whose own words make none.
var codeHelp = map[api.Code]struct {
	title string
	manualSection
}{
	api.CodeInvalid:      {"The input is not valid", manualSection{}}, // its line says what would be right
	api.CodeUnauthorized: {"You are not logged in", helpWithLogin},
	api.CodeWrongCluster: {"This login is of another site", helpWithLogin},
	api.CodeForbidden:    {"You lack the right for this", manualSection{troubleshooting + "#i-am-not-allowed-to-do-something", "I am not allowed to do something"}},
	api.CodeNotFound:     {"Nothing has this name", manualSection{troubleshooting + "#a-cluster-or-a-volume-is-not-found", "A cluster or a volume is not found"}},
	api.CodeConflict:     {"This is not possible now", helpWithConflict},
	api.CodeDataLoss:     {"This would lose data", helpWithConflict},
	api.CodeNoFit:        {"There is no room for this", manualSection{troubleshooting + "#my-reservation-is-refused", "My reservation is refused"}},
	api.CodeExpired:      {"The offer has expired", helpWithRoom},
	api.CodeTooLarge:     {"The upload is too large", manualSection{}},
	api.CodeForming:      {"The site is still forming", helpWithLeader},
	api.CodeNoLeader:     {"No host leads now", helpWithLeader},
	api.CodeInternal:     {"Internal error", manualSection{troubleshooting + "#vcn-reports-an-internal-error", "vcn reports an internal error"}},
}

// kindHelp has the causes for which there is a better section than that of their code.
var kindHelp = map[api.CauseKind]manualSection{
	api.CauseShortage:     helpWithRoom,
	api.CauseLimit:        helpWithLimits,
	api.CauseWaitlistFull: {"docs/howto/reserve.md#the-waitlist", "The waitlist"},
	api.CauseBusy:         {"docs/howto/files.md#reach-your-files-without-a-cluster", "Reach your files without a cluster"},
}

// fieldHelp has the sections that explain fields of a specification.
var fieldHelp = map[string]manualSection{
	"rolls":    {"docs/howto/software.md", "Choose and change a cluster's software"},
	"packages": {"docs/howto/software.md#install-debian-packages", "Install Debian packages"},
	"volumes":  {"docs/howto/data-volumes.md", "Keep files on data volumes"},
	"expose":   {"docs/howto/connect.md#open-or-forward-a-port", "Open or forward a port"},
	"atEnd":    {"docs/howto/change.md#end-or-delete-a-cluster", "End or delete a cluster"},
}

var topField = regexp.MustCompile(`^(?:spec\.)?(\w*)`)

// helpWith returns the section of the manual that helps with an error. It is zero if the error says all.
func helpWith(p *api.Problem) manualSection {
	switch {
	case p == errDeadLink || p == errDeadCode:
		return helpWithLogin
	case p.Status == http.StatusTooManyRequests: // its code says forbidden
		return helpWithLoad
	case p.Limit != "":
		return helpWithLimits
	}
	for _, e := range p.Errors {
		if section, ok := fieldHelp[topField.FindStringSubmatch(e.Field)[1]]; ok {
			return section
		}
	}
	return cmp.Or(kindHelp[p.Kind], codeHelp[codeOf(p)].manualSection)
}

// codeOf returns the code of an error. One that a page has made without a status has none.
func codeOf(p *api.Problem) api.Code {
	if _, known := codeHelp[p.Code]; known || p.Status == 0 {
		return p.Code
	}
	return api.CodeOf(p.Status)
}

// titleSizeMax is the size of the longest title, in bytes. It fills two lines of the page of an error.
const titleSizeMax = 80

var clauseEnd = regexp.MustCompile(`[:;.](?: |$)`)

// problemTitle names the cause of an error: by its first clause, or by its code if that is too long for a title.
func problemTitle(p *api.Problem) string {
	isOwnTitle := !slices.Contains([]string{"", http.StatusText(p.Status), "Payload Too Large"}, p.Title)
	switch {
	case isOwnTitle:
		return p.Title
	case p.Status == http.StatusTooManyRequests:
		return "Too many requests"
	case p.Kind == api.CauseField && len(p.Errors) > 0:
		return "Invalid input: " + wording.FieldLabel(p.Errors[0].Field)
	}
	clause := clauseEnd.Split(wording.Reader{Medium: wording.WebUI}.Headline(p), 2)[0]
	hasTime := timeInFirstClause(p.Description()) // a title has no zone
	if hasTime || len(clause) > titleSizeMax || !strings.Contains(clause, " ") {
		return codeHelp[codeOf(p)].title
	}
	return clause
}

func timeInFirstClause(text api.Text) bool {
	i := slices.IndexFunc(text, func(p api.Part) bool { return p.Kind == api.PartTime })
	return i >= 0 && !clauseEnd.MatchString(text[:i].String())
}

// problemPageOf words an error for a page of its own. That repeats no title, and always links to the manual.
func problemPageOf(reader wording.Reader, p *api.Problem) worded {
	w := wordsOf(reader, p)
	if strings.TrimSuffix(w.Head, ".") == problemTitle(p) {
		w.Head = ""
	}
	w.Help = cmp.Or(w.Help, helpWithAnything)
	return w
}
