package model

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
)

// Project is what an operator has set for a project. A project that only tokens and reservations
// name has no row, and no limits.
type Project struct {
	Name        string
	Description string          `json:",omitempty"`
	Suspended   string          `json:",omitempty"` // the reason; empty if it is not suspended
	Quota       api.Quota       `json:",omitzero"`
	Budgets     []api.Budget    `json:",omitempty"`
	Groups      []api.GroupRule `json:",omitempty"`
	Reach       []string        `json:",omitempty"`
	ReachFrom   []string        `json:",omitempty"`
	Shares      []string        `json:",omitempty"`
	// NoSiteBackups keeps the site's default schedule of backups from its volumes.
	NoSiteBackups bool `json:",omitzero"`
	// Weight is zero for the default, so that older hosts can follow such a row. Readers call FairWeight.
	Weight  int `json:",omitzero"`
	Created time.Time
	// Modified is the Raft index of the last change to this record.
	Modified uint64
}

// Normal returns the row as the log gives it back: an empty list is nil.
func (p Project) Normal() Project {
	p.Quota.Periods, p.Budgets, p.Groups = nilIfEmpty(p.Quota.Periods), nilIfEmpty(p.Budgets), nilIfEmpty(p.Groups)
	return p
}

// FairWeight returns the project's weight among those that compete for extra workers.
func (p Project) FairWeight() int { return cmp.Or(p.Weight, 1) }

// SetWeight sets what FairWeight returns.
func (p *Project) SetWeight(weight int) {
	if p.Weight = weight; weight == 1 {
		p.Weight = 0
	}
}

// RuleFor returns the rule that gives a person the highest role.
func (p *Project) RuleFor(person *Person) (best api.GroupRule, ok bool) {
	for _, rule := range p.Groups {
		rule.Role = cmp.Or(rule.Role, api.RoleMember)
		if !best.Role.Includes(rule.Role) && slices.Contains(person.Groups, rule.Group) {
			best, ok = rule, true
		}
	}
	return best, ok
}

func nilIfEmpty[T any](list []T) []T {
	if len(list) == 0 {
		return nil
	}
	return list
}

// Token is a bearer token; Hash is the SHA-256 of its whole text.
type Token struct {
	ID      string
	Kind    api.TokenKind
	Project string
	Note    string
	Hash    []byte
	Created time.Time
	Expires time.Time
	// Role is empty for a member's token, and for one that has all rights of its kind.
	Role api.ProjectRole `json:",omitempty"`
	// Maker is the person who made it, or who made the token that made it. It is empty if an operator did.
	Maker string `json:",omitempty"`
	// Author is that person if an operator did. The token rests on no role of theirs, and ends with their removal.
	Author string `json:",omitempty"`
	// Replaces is the id of the token whose successor it is.
	Replaces string `json:",omitempty"`
	// WarnedIndex is the Raft index of the warning of its expiry; 0 until then.
	WarnedIndex uint64 `json:",omitzero"`
}

const (
	// TokenWarnAheadMax is the longest time before its end at which a token gets its warning.
	TokenWarnAheadMax = 6 * 7 * 24 * time.Hour
	// shortTokenLife is the longest life of a token that is meant to expire: a week, and the error of a host's clock.
	shortTokenLife = 7*24*time.Hour + time.Hour
)

// WarnAhead returns how long before its end the token's holder is warned. It is zero for a short-lived token.
func (k *Token) WarnAhead() time.Duration {
	if life := k.Expires.Sub(k.Created); life > shortTokenLife {
		return min(life/6, TokenWarnAheadMax)
	}
	return 0
}

// ExpiresSoon reports whether the token is valid, and the time for its warning has come.
func (k *Token) ExpiresSoon(now time.Time) bool {
	return k.Expires.After(now) && k.Expires.Sub(now) <= k.WarnAhead()
}

// MakerRole returns the role that a person needs to make a token.
func (k *Token) MakerRole() api.ProjectRole {
	if k.Kind == api.TokenFeed {
		return api.RoleMember
	}
	return api.RoleManager
}

// Operates reports whether a token has all rights of an operator.
func (k Token) Operates() bool { return k.Kind == api.TokenOperator && k.Role == "" }

// Shown returns a token as the API shows it.
func (k Token) Shown() api.Token {
	if k.Kind == api.TokenProject {
		k.Role = cmp.Or(k.Role, api.RoleMember)
	}
	return api.Token{ID: k.ID, Kind: k.Kind, Project: k.Project, Note: k.Note, Created: k.Created, Expires: k.Expires, Role: k.Role, Maker: k.Maker, Author: k.Author}
}

// Asking is what a request for approval tells the operator.
type Asking struct {
	By, Reason string
	Beyond     []string // what the limits lack
	Home       bool     `json:",omitzero"` // the homes that the cluster keeps become the asker's home
	// Series is set if the request is for several clusters. Its hold then has the first one, and books no hosts.
	Series *api.SeriesExtent `json:",omitempty"`
}

// Decision is an operator's word on a request.
type Decision struct{ By, Reason string }

// Approval is a request for approval. While it is pending, a hold has the same ID.
type Approval struct {
	ID, Project, Owner string
	Asking
	Offer            api.Offer
	Held             bool // its hold books hosts
	State            api.ApprovalState
	Created, Expires time.Time
	Closed           time.Time `json:",omitzero"`
	Decision         Decision  `json:",omitzero"`
	Reservation      string    `json:",omitempty"` // that the approval has booked
}

// Invitation is a link that works once.
type Invitation struct {
	Project, Name string
	Role          api.ProjectRole `json:",omitempty"`
	// Provider says that the link makes a member of whoever is logged in. Any other link logs its
	// holder in, as the person with the subject Project/Name.
	Provider bool   `json:",omitempty"`
	Again    bool   `json:",omitempty"` // that person exists, and keeps roles and profile
	Operator bool   `json:",omitempty"` // an operator made the link
	Maker    string `json:",omitempty"` // the manager with whose role it ends
	Author   string `json:",omitempty"` // as that of a Token
	Shown    string `json:",omitempty"` // the name as it was typed
	Hash     []byte
	By       string
	Expires  time.Time
}

// Subject returns the subject of the person whom the link logs in.
func (i *Invitation) Subject() string { return i.Project + "/" + i.Name }

// Member is a person's role in a project.
type Member struct {
	Project string
	Person  string // PersonID
	Role    api.ProjectRole
	// Issuer and Subject say who it is before the first login.
	Issuer, Subject string       `json:",omitempty"`
	Budgets         []api.Budget `json:",omitempty"`
}

// Person is somebody who logs in. The issuer and the subject say who it is; names are only
// shown. A verified mail address opens the accounts that lists of people have made for it.
type Person struct {
	ID              string // PersonID
	Issuer, Subject string
	Name            string    `json:",omitempty"`
	Mail            string    `json:",omitempty"`
	MailVerified    bool      `json:",omitempty"`
	Groups          []string  `json:",omitempty"` // as the provider said at the last login
	Operator        bool      `json:",omitempty"` // one of these groups made operators then
	GroupsUntil     time.Time `json:",omitzero"`  // when Groups and Operator lapse; zero after a login at an older program
	GroupsWithheld  bool      `json:",omitempty"` // the provider had too many to send them
	// Default is the project that requests meant when the person last got a role.
	Default string `json:",omitempty"`
	// Only is the one project that the person can be in. It is set once a link of that project's
	// manager has let the person in: the manager may have kept the session, or set the keys.
	Only string `json:",omitempty"`
	// Account and Keys are the profile: the name of the person's account in clusters, and its ssh keys.
	Account string   `json:",omitempty"`
	Keys    []string `json:",omitempty"`
	Created time.Time
	// LastLogin is zero until the first login in log format 9.
	LastLogin time.Time `json:",omitzero"`
	// RolesUntil is when all roles lapse by the site's policy, and Lapsed when they did; see fsm/project_lapse.go.
	RolesUntil  time.Time `json:",omitzero"`
	LapseWarned bool      `json:",omitempty"`
	Lapsed      time.Time `json:",omitzero"`
	// UsedLinks are the last invitations that the person has used, the latest last.
	UsedLinks []UsedLink `json:",omitempty"`
}

// UsedLink is an invitation that was used. It opens nothing, and only tells whose link a refused one was.
type UsedLink struct {
	Project string
	Hash    []byte
	Used    time.Time
}

// Shown returns how people call a person.
func (p *Person) Shown() string { return cmp.Or(p.Name, p.Mail, p.Subject, p.ID) }

// Session is a token of a person. It has no rights of its own: those of the person count.
type Session struct {
	ID      string
	Person  string
	Client  string `json:",omitempty"` // the program that it was made for; empty for a browser
	Hash    []byte // SHA-256 of the token's whole text
	Created time.Time
	Expires time.Time
	ACR     string `json:",omitempty"` // the claim acr of the login at the provider
	// LastUse is its latest request that a leader has recorded; see fsm.SessionsUse.
	LastUse time.Time `json:",omitzero"`
}
