package api

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// PathPeople has the people of the site, for operators and the helpdesk. {who} is an id, a subject, an account name, a mail address or a name.
//
//	PathPeople: GET List[Person]
//	PathPeople/self: GET PersonDetail, for whoever is logged in
//	PathPeople/{who}: GET PersonDetail
//	PathPeople/{who}/remove: POST: PersonRemoval (?dryRun=true)
//	PathPeople/{who}/admit: POST: Person
const PathPeople = "/v1/people"

// Bounds of Policy.LapseAfter, and how long before a lapse its person is warned.
const (
	LapseAfterMin = 30 * 24 * time.Hour
	LapseAfterMax = 2 * year
	LapseNotice   = 14 * 24 * time.Hour
)

// Person is somebody who has logged in, was added to a project, or was removed from the site.
type Person struct {
	ID       string       `json:"id"`
	Issuer   string       `json:"issuer,omitempty"`
	Subject  string       `json:"subject,omitempty" doc:"absent for a removed person of whom the site has no other record"`
	Known    bool         `json:"known" doc:"the site has the record of a login"`
	Name     string       `json:"name,omitempty"`
	Mail     string       `json:"mail,omitempty"`
	Account  string       `json:"account,omitempty" doc:"the account name in the person's profile"`
	Operator bool         `json:"operator,omitempty"`
	Helpdesk bool         `json:"helpdesk,omitempty"`
	Projects []PersonRole `json:"projects,omitempty"`

	LastLogin  time.Time `json:"lastLogin,omitzero" doc:"at the provider, or by an invitation; absent if it is unknown"`
	RolesUntil time.Time `json:"rolesUntil,omitzero" doc:"when all roles lapse by the site's policy, unless the person logs in before"`
	Lapsed     time.Time `json:"lapsed,omitzero" doc:"since when the roles give nothing; they count again from the next login"`
	Removed    time.Time `json:"removed,omitzero" doc:"since when the person cannot log in"`
}

// PersonRole is what a person is in one project.
type PersonRole struct {
	Project string      `json:"project"`
	Role    ProjectRole `json:"role"`
	Group   string      `json:"group,omitempty" doc:"the group whose rule gives the role"`

	Suspended string `json:"suspended,omitempty" doc:"why the project is suspended, if it is"`
}

// PersonDetail is a person with all that they have at the site.
type PersonDetail struct {
	Person
	Groups      []string        `json:"groups,omitempty" doc:"as the provider said at the last login"`
	Sessions    int             `json:"sessions" doc:"logins of browsers and programs that have not ended"`
	Bookings    []PersonBooking `json:"bookings,omitempty" doc:"the clusters, series and runs that the person has booked, or that run as their account"`
	Homes       []PersonHome    `json:"homes,omitempty"`
	Accounts    []PersonAccount `json:"accounts,omitempty" doc:"as a member, or by the verified mail address on a list of people"`
	KeysIn      []PersonAccount `json:"keysIn,omitempty" doc:"other accounts that have a key of the person's profile"`
	Tokens      []Token         `json:"tokens,omitempty" doc:"valid ones that the person has made, also as an operator"`
	Invitations []Invitation    `json:"invitations,omitempty" doc:"unused ones that the person has made, or that are for the person"`

	Logins     []PersonLogin      `json:"logins,omitempty" doc:"the latest first. One that has expired stays for a while"`
	Invited    []PersonInvitation `json:"invited,omitempty" doc:"the links that were made for the person, also used and expired ones, the latest first"`
	Clusters   []PersonCluster    `json:"clusters,omitempty" doc:"those that are not over, of a series only the next date, and then the last ten that are"`
	OtherHomes []PersonHome       `json:"otherHomes,omitempty" doc:"disks of a cluster, a course or a colleague that have a home directory of the person"`
	Deleted    []DeletedHome      `json:"deletedHomes,omitempty" doc:"homes and disks with a home directory of the person that are deleted, and can be taken back"`
	Refusals   []PersonRefusal    `json:"refusals,omitempty" doc:"the last ten of 30 days, the latest first; only for operators and the helpdesk"`
}

// PersonBooking is a cluster that is not over, or all such dates of a series.
type PersonBooking struct {
	Project string    `json:"project"`
	Name    string    `json:"name"`
	ID      string    `json:"id" doc:"of the cluster, or of the first date"`
	Series  string    `json:"series,omitempty" doc:"its id"`
	Dates   int       `json:"dates"`
	Run     bool      `json:"run,omitempty" doc:"it runs a command, and then ends"`
	State   State     `json:"state" doc:"of the first date"`
	Start   time.Time `json:"start,omitzero" doc:"of the first date"`
	End     time.Time `json:"end,omitzero" doc:"of the last date"`
}

// PersonHome is a data volume that is a person's home.
type PersonHome struct {
	Project string   `json:"project"`
	Name    string   `json:"name"`
	ID      string   `json:"id"`
	Size    Quantity `json:"size"`
	Shared  bool     `json:"shared,omitempty"`
	HomeState
}

// PersonAccount is an account in a cluster, or on the dates of a series.
type PersonAccount struct {
	Project string `json:"project"`
	Of      string `json:"of" doc:"name of the cluster or the series"`
	Account string `json:"account"`
	Admin   bool   `json:"admin,omitempty"`
	Link    bool   `json:"link,omitempty" doc:"a personal link opens it"`
}

// PersonRemoval says what the removal of a person ends, and what it leaves.
type PersonRemoval struct {
	DryRun bool         `json:"dryRun,omitempty"`
	Person PersonDetail `json:"person" doc:"as before the removal. Its roles, sessions, accounts, tokens and invitations end"`
	Leaves []Leftover   `json:"leaves,omitempty"`
	// Cancelled has an entry for each run or series of runs. Its Dates counts the cancelled ones.
	Cancelled []PersonBooking `json:"cancelled,omitempty" doc:"the person's runs that had not begun"`
}

// Leftover is something that a person leaves behind, and that somebody must hand over or end.
type Leftover struct {
	Kind    string   `json:"kind" doc:"home, cluster, series, runs, manager (a project has none), keys (in other accounts), operator, or the kind of a Remainder. More may come"`
	Project string   `json:"project,omitempty"`
	Of      string   `json:"of,omitempty" doc:"name of the volume, the cluster, the series or the project"`
	Names   []string `json:"names,omitempty" doc:"of the accounts, tokens or people"`
	Text    string   `json:"text" doc:"for people: what is left, and the command for it"`
	Parts   Text     `json:"parts,omitempty" doc:"text in typed parts; absent if it has only words and times"`
}

// Shown names a person. People choose their names, so the subject stands beside it.
func (p Person) Shown() string {
	if name := cmp.Or(p.Name, p.Mail, p.Subject); name != p.Subject {
		return fmt.Sprintf("%s (%s)", name, p.Subject)
	}
	return cmp.Or(p.Subject, p.ID)
}

// Roles returns a person's roles for people.
func (p Person) Roles() (roles []string) {
	if p.Operator {
		roles = append(roles, "operator")
	}
	if p.Helpdesk {
		roles = append(roles, string(RoleHelpdesk))
	}
	for _, r := range p.Projects {
		text := fmt.Sprintf("%s of %s", r.Role, r.Project)
		if r.Group != "" {
			text += " (by group " + r.Group + ")"
		}
		roles = append(roles, text)
	}
	return roles
}

// Kind says in words what was booked.
func (b PersonBooking) Kind() string {
	switch {
	case b.Series != "" && b.Run:
		return "repeated run"
	case b.Series != "":
		return "series"
	case b.Run:
		return "run"
	}
	return "cluster"
}

// String describes an account for people.
func (a PersonAccount) String() string {
	text := fmt.Sprintf("%s on %s of project %s", a.Account, a.Of, a.Project)
	if a.Admin {
		text += ", with sudo"
	}
	if a.Link {
		text += ", with a personal link"
	}
	return text
}

// Ends returns a line for each thing that the removal ends.
func (r PersonRemoval) Ends() (lines []string) {
	p := r.Person
	for _, role := range p.Roles() {
		lines = append(lines, "the role "+role)
	}
	if p.Sessions > 0 {
		lines = append(lines, fmt.Sprintf("all logins of browsers and programs (%d)", p.Sessions))
	}
	for _, a := range p.Accounts {
		lines = append(lines, "the account "+a.String())
	}
	for _, k := range p.Tokens {
		lines = append(lines, "the "+k.Summary())
	}
	for _, i := range p.Invitations {
		lines = append(lines, fmt.Sprintf("the invitation of %s to project %s", i.Name, i.Project))
	}
	for _, b := range r.Cancelled {
		lines = append(lines, fmt.Sprintf("the booked runs of %s in project %s (%d)", b.Name, b.Project, b.Dates))
	}
	return lines
}

// Summary describes a token for people.
func (t Token) Summary() string {
	words := []string{string(t.Kind), "token", t.ID}
	if t.Role == RoleHelpdesk {
		words[0] = string(RoleHelpdesk)
	}
	if t.Project != "" {
		words = append(words, "of project", t.Project)
	}
	if t.Note != "" {
		words = append(words, "("+t.Note+")")
	}
	return strings.Join(words, " ")
}

func (c *checker) lapseAfter(text string) {
	d, err := ParseDuration(cmp.Or(text, "0s"))
	if inRange := d == 0 || d >= LapseAfterMin && d <= LapseAfterMax; err != nil || !inRange {
		c.bad("lapseAfter", text, "30d to 2y, such as 180d; or 0s: never")
	}
}
