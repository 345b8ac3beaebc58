package event

import (
	"time"

	"vcn/api"
)

var _ = register(
	PersonRemoved{}, PersonAdmitted{}, RolesLapsing{}, RolesLapsed{}, TokenCreated{},
	TokenRevoked{}, TokenVoided{}, TokenExpiring{}, RevocationRepeated{},
)

// PersonRemoved says that a person can no longer log in.
type PersonRemoved struct {
	Person string
	By     Actor
}

func (PersonRemoved) Kind() string { return "person.removed" }

func (e PersonRemoved) Text() api.Text {
	return api.Textf("The person %s was removed from the site%s.", e.Person, e.By)
}

// PersonAdmitted says that a removed person may log in again.
type PersonAdmitted struct {
	Person string
	By     Actor
}

func (PersonAdmitted) Kind() string { return "person.admitted" }

func (e PersonAdmitted) Text() api.Text {
	return api.Textf("The person %s was allowed to log in again%s.", e.Person, e.By)
}

// RolesLapsing warns that a person will lose her roles.
type RolesLapsing struct {
	Person string
	At     time.Time
}

func (RolesLapsing) Kind() string { return "person.lapsing" }

func (e RolesLapsing) Text() api.Text {
	return api.Textf("The roles of %s lapse at %s, unless they log in before then.", e.Person, e.At)
}

// RolesLapsed says that a person has lost all roles.
type RolesLapsed struct{ Person string }

func (RolesLapsed) Kind() string { return "person.lapsed" }

func (e RolesLapsed) Text() api.Text {
	return api.Textf("All roles of %s have lapsed, because they have not logged in for too long.", e.Person)
}

// TokenCreated says that a token was made.
type TokenCreated struct {
	Token         Token
	Project, Note string
	Role          api.ProjectRole
	Expires       time.Time
	By            Actor
}

func (TokenCreated) Kind() string { return "token.created" }

func (e TokenCreated) Text() api.Text {
	return sentences(api.Textf("The %s%s%s was created%s.", e.Token, when(e.Project != "", api.Words(" of project "+e.Project)),
		when(e.Role != "", api.Textf(" with the role %s", e.Role)), e.By),
		api.Textf("It is valid until %s.", e.Expires), labelled("Note", api.Words(e.Note)))
}

// TokenRevoked says that a token was revoked on request.
type TokenRevoked struct {
	Token Token
	By    Actor
}

func (TokenRevoked) Kind() string { return "token.revoked" }

func (e TokenRevoked) Text() api.Text {
	return api.Textf("The %s was revoked%s.", e.Token, e.By)
}

// TokenVoided says that a token has ended because of its author. LostRole is empty if she has left the site.
type TokenVoided struct {
	Token    Token
	LostRole api.ProjectRole
}

func (TokenVoided) Kind() string { return "token.revoked" }

func (e TokenVoided) Text() api.Text {
	why := "has left the site"
	if e.LostRole != "" {
		why = "has lost the role " + string(e.LostRole)
	}
	return api.Textf("The %s has ended, because the person who made it %s.", e.Token, why)
}

// TokenExpiring warns of the expiry of a token. Viewers read it, so it lacks the note of the token.
type TokenExpiring struct {
	Token   Token
	Project string
	Expires time.Time
}

func (TokenExpiring) Kind() string { return "token.expires_soon" }

func (e TokenExpiring) Text() api.Text {
	token := api.Token{Kind: e.Token.Type, ID: e.Token.ID, Project: e.Project}
	return api.Textf("The %s expires at %s. It can be replaced by %s%s.", e.Token, e.Expires, token.Replacer(), api.Hint("%s", token.ReplaceCommand()))
}

// RevocationRepeated says that a restored state has lost an access again that was revoked after its snapshot. Its
// fields are those of an api.Difference.
type RevocationRepeated struct {
	Object, Name  string
	Found, Action api.Stored
}

func (RevocationRepeated) Kind() string { return "access.revoked" }

func (e RevocationRepeated) Text() api.Text {
	return sentences(api.Textf("The snapshot lacks a change of %s %s from before the restore: %s.", e.Object, e.Name, e.Found), labelled("Result", e.Action.Text()))
}

// Token names a token.
type Token struct {
	Type api.TokenKind
	ID   string
}

// Text returns a name such as "project token t1".
func (t Token) Text() api.Text { return api.Textf("%s token %s", t.Type, t.ID) }

func (t Token) String() string { return t.Text().String() }
