package api

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// PathProjectDefault has the limits that new projects get: GET Limits; PUT Limits.
const PathProjectDefault = "/v1/project-default"

const (
	// DescriptionMax bounds the characters of a project's description, and of the reason of a suspension.
	DescriptionMax = 200
	// BudgetsMax bounds the budgets of one project or member.
	BudgetsMax = 16
	// WeightMax bounds the weight of a project.
	WeightMax = 10_000
)

// ProjectSpec is everything that an operator sets for a project.
type ProjectSpec struct {
	Name        string      `json:"name" doc:"1-40 of a-z, 0-9 and '-', starting with a letter, not ending in '-'"`
	Description string      `json:"description,omitempty" doc:"one line for people, such as the number of a grant. Left out: none"`
	Quota       *Quota      `json:"quota,omitempty" doc:"what the project may hold at one instant. Left out: a new project gets the default, and another keeps its quota"`
	Budgets     []Budget    `json:"budgets,omitzero" doc:"what the project may spend. Left out: a new project gets the default, and another keeps its budgets"`
	Members     []Member    `json:"members,omitzero" doc:"all members: people who are not listed leave. Left out: the members stay"`
	Groups      []GroupRule `json:"groups,omitzero" doc:"roles for groups of the site's provider. Left out: the rules stay"`
	Reach       []string    `json:"reach,omitzero" doc:"what its clusters may connect to: none, all, or addresses and networks such as 192.0.2.7:27000. Left out: the rules stay"`
	ReachFrom   []string    `json:"reachFrom,omitzero" doc:"who may connect to its frontends, written as reach. Left out: the rules stay"`
	Shares      []string    `json:"shares,omitzero" doc:"all directories of the site that its clusters may read, by name. Left out: the grants stay"`
	SiteBackups string      `json:"siteBackups,omitempty" doc:"off: the site's default schedule makes no backups of its data. on: it does, the default. Left out: it stays"`
	Weight      *int        `json:"weight,omitempty" doc:"1-10000: projects that compete for extra workers share them in proportion to their weights. Left out: a new project gets 1, and another keeps its weight"`
}

// ProjectDetail is a project with its limits.
type ProjectDetail struct {
	Name        string      `json:"name"`
	Description string      `json:"description,omitempty"`
	Suspended   string      `json:"suspended,omitempty" doc:"why the project is suspended; empty if it is not"`
	Created     *time.Time  `json:"created,omitempty" doc:"absent if only tokens and reservations name the project"`
	Quota       Quota       `json:"quota"`
	Held        []Held      `json:"held,omitempty" doc:"what the project holds of its quota"`
	OverQuota   string      `json:"overQuota,omitempty" doc:"when the project first holds more than its quota, such as after the quota was lowered; absent if it never does"`
	Budgets     []Budget    `json:"budgets,omitempty"`
	Balances    []Balance   `json:"balances,omitempty" doc:"of the project's budgets, and then of its members'"`
	Later       []Balance   `json:"laterBalances,omitempty" doc:"the same for later periods in which something is booked, at most 12 of each budget"`
	Groups      []GroupRule `json:"groups,omitempty"`
	Reach       []string    `json:"reach,omitempty" doc:"only of a closed project: what its clusters may connect to"`
	ReachFrom   []string    `json:"reachFrom,omitempty" doc:"only of a closed project: who may connect to its frontends"`
	Shares      []string    `json:"shares,omitempty" doc:"directories of the site that its clusters may read"`
	SiteBackups string      `json:"siteBackups,omitempty" doc:"off if the site's default schedule makes no backups of its data"`
	Weight      int         `json:"weight,omitempty" doc:"projects that compete for extra workers share them in proportion to their weights"`
	WarningList

	OverQuotaParts Text `json:"overQuotaParts,omitempty" doc:"overQuota in typed parts; absent if it has only words and times"`

	DeletedVolumes []string `json:"deletedVolumes,omitempty" doc:"names of its deleted volumes and homes that can be taken back; removing the project purges them"`

	Members []ProjectMember `json:"members,omitempty" doc:"everybody who has a role, also by a rule"`

	Records RecordsUse `json:"records,omitzero"`
}

// RecordsUse is how much of the control state a project takes.
type RecordsUse struct {
	Bytes    int64 `json:"bytes" doc:"size of the project's records in the control state"`
	BytesMax int64 `json:"bytesMax" doc:"from this size on the project can book nothing new"`
}

// NearlyFull reports whether the records take four fifths of the limit or more.
func (u RecordsUse) NearlyFull() bool { return u.Bytes >= u.BytesMax/5*4 }

// String returns a text such as "2MiB of 32MiB".
func (u RecordsUse) String() string { return u.Text().String() }

// Text is String with typed sizes.
func (u RecordsUse) Text() Text { return Textf("%s of %s", Quantity(u.Bytes), Quantity(u.BytesMax)) }

// Validate checks what can be checked without the state.
func (p ProjectSpec) Validate() []FieldError {
	var c checker
	if !nameShape.MatchString(p.Name) {
		c.bad("name", p.Name, wantName)
	}
	c.oneLine("description", p.Description, DescriptionMax)
	if p.Quota != nil {
		p.Quota.validate(&c, "quota")
	}
	c.budgets("budgets", p.Budgets)
	c.members("members", p.Members)
	c.groupRules("groups", p.Groups)
	c.projectReach("reach", p.Reach)
	c.projectReach("reachFrom", p.ReachFrom)
	c.grants(p.Shares)
	if p.SiteBackups != "" && p.SiteBackups != SiteBackupsOn && p.SiteBackups != SiteBackupsOff {
		c.bad("siteBackups", p.SiteBackups, SiteBackupsOn+" or "+SiteBackupsOff)
	}
	if p.Weight != nil {
		c.number("weight", *p.Weight, 1, WeightMax)
	}
	return c.errs
}

// Limits returns the project's quota and budgets.
func (p ProjectDetail) Limits() Limits { return Limits{Quota: p.Quota, Budgets: p.Budgets} }

// SuspendRequest suspends a project.
type SuspendRequest struct {
	Reason string `json:"reason" doc:"why, for the project's people"`
}

// Validate checks the reason.
func (r SuspendRequest) Validate() []FieldError {
	var c checker
	if strings.TrimSpace(r.Reason) == "" {
		c.bad("reason", "", "why, in a few words")
	}
	c.oneLine("reason", r.Reason, DescriptionMax)
	return c.errs
}

// oneLine checks a short text for people.
func (c *checker) oneLine(field, text string, most int) {
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > most || strings.ContainsFunc(text, unicode.IsControl) {
		c.bad(field, text, fmt.Sprintf("one line of at most %d characters", most))
	}
}

// AllBalances returns the balances of the present periods, and then those of later ones.
func (p ProjectDetail) AllBalances() []Balance { return slices.Concat(p.Balances, p.Later) }
