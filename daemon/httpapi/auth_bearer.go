package httpapi

import (
	"crypto/subtle"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
)

// bearer is a valid token. Hosts send it to each other on pathWho, so the names of its fields stay.
// Only admit turns it into rights.
type bearer struct {
	TokenID string
	Kind    api.TokenKind
	Project string
	Note    string
	Role    api.ProjectRole `json:",omitempty"`
	// Person is set for a session. Roles are then the person's, and Note is their name.
	Person string           `json:",omitempty"`
	Roles  []api.Membership `json:",omitempty"`
	// Helpdesk says that the person is in one of Login.HelpdeskGroups.
	Helpdesk bool `json:",omitempty"`
	// Suspended has the reasons of its projects that are suspended.
	Suspended map[string]string `json:",omitempty"`
}

// name is how events call who changed something: an id says nothing to people.
func (b bearer) name() string {
	if b.Person != "" {
		return b.Note
	}
	who := "project " + b.Project
	switch b.Kind {
	case api.TokenOperator:
		who = "an operator"
		if b.Role == api.RoleHelpdesk {
			who = "the helpdesk"
		}
	case api.TokenJoin:
		who = "a new host"
	case api.TokenFeed:
		who = "a feed of " + who
	case api.TokenKey:
		return "the code of " + b.Note
	case api.TokenLink:
		return "the link of " + b.Note
	}
	if b.Note != "" {
		who += ", token " + strconv.Quote(b.Note)
	}
	return who
}

// authenticate returns the token in a header Authorization. A token ends by this host's time or by the
// state's clock, whichever is later.
func authenticate(v *fsm.View, header string, wall time.Time) (bearer, *api.Problem) {
	deny := func(detail string, next api.Remedy) (bearer, *api.Problem) {
		return bearer{}, newProblem(http.StatusUnauthorized, api.CodeUnauthorized, detail, "").Advise(next)
	}
	how := wording.Flag("", "send \"Authorization: Bearer TOKEN\"; an operator makes tokens", "with vcnctl token create")
	scheme, text, ok := strings.Cut(header, " ")
	if header == "" || !ok || !strings.EqualFold(scheme, "Bearer") {
		return deny("this needs a token", how)
	}
	if code, ok := api.LinkCode(text); ok {
		return authenticateLink(v, code)
	}
	tok, err := api.ParseToken(text)
	if err != nil {
		return deny("the text sent is not a vcn token", how)
	}
	meta, ok := v.Meta()
	if !ok {
		return bearer{}, newProblem(http.StatusServiceUnavailable, api.CodeForming, "this cluster of hosts is not set up yet", "finish vcnd init on the first host")
	}
	if tok.ClusterID != meta.ClusterID {
		return bearer{}, newProblem(http.StatusMisdirectedRequest, api.CodeWrongCluster,
			fmt.Sprintf("the token is of cluster %.64s, this host is of cluster %s", tok.ClusterID, meta.ClusterID), "").
			Advise(api.Step("use the address of that cluster, or a token of this one%s", api.Hint("vcnctl context list")))
	}
	now := v.Clock()
	if wall.After(now) {
		now = wall
	}
	if tok.Kind == api.TokenKey {
		return authenticateCode(v, tok.ID, text, now)
	}
	if tok.IsSession() {
		return authenticateSession(v, tok.ID, text, now)
	}
	maker := "an operator"
	if tok.Kind == api.TokenProject {
		maker = "a manager of the project or an operator"
	}
	askForToken := api.Step("ask %s for a new one%s", maker, api.Hint("vcnctl token create"))
	row, ok := v.TokenByID(tok.ID)
	// The hash is compared even when there is no such token, so that the time
	// an answer takes does not tell which ids exist.
	if !sameHash(row.Hash, text) || !ok || row.Kind != tok.Kind {
		return deny("the token is unknown here; it may have been revoked", askForToken)
	}
	if !now.Before(row.Expires) {
		return deny("the token expired at "+row.Expires.UTC().Format(time.RFC3339), askForToken)
	}
	b := bearer{TokenID: row.ID, Kind: row.Kind, Project: row.Project, Note: row.Note, Role: row.Role}
	b.noteSuspension(v, b.Project)
	return b, nil
}

// authenticateCode finds out whose one-time code this is.
func authenticateCode(v *fsm.View, id, text string, now time.Time) (bearer, *api.Problem) {
	reservation, account := api.SplitCodeID(id)
	r, _ := v.Reservation(reservation)
	k, ok := r.CodeOf(account)
	if !sameHash(k.Hash, text) || !ok || !now.Before(r.CodesEnd()) {
		return bearer{}, newProblem(http.StatusUnauthorized, api.CodeUnauthorized,
			"this one-time code was used, or it has ended: with its cluster, or because a newer one was made",
			"if you have set a key with it, log in; otherwise ask the owner of the cluster for a new code")
	}
	return bearer{TokenID: id, Kind: api.TokenKey, Project: r.Project, Note: account}, nil
}

// sameHash compares the hash of a token's text. It takes as long when there is none to compare with.
func sameHash(hash []byte, text string) bool {
	none := len(hash) == 0
	if none {
		hash = make([]byte, len(api.HashToken("")))
	}
	return subtle.ConstantTimeCompare(hash, api.HashToken(text)) == 1 && !none
}
