package control

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/people"
	"vcn/cluster/pki"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// LogIn begins a session of the person whom the provider has named. It returns the token's text.
func (c *Control) LogIn(ctx context.Context, claims fsm.Claims, life time.Duration) (string, error) {
	text, s, err := c.session(newSessionSecret(), claims.Operator)
	if err != nil {
		return "", err
	}
	s.Expires = c.now().Add(life)
	err = c.applyIfAccepted(ctx, fsm.SessionBegin{Session: s, Claims: &claims, Account: c.freeAccount(fsm.PersonID(claims.Issuer, claims.Subject), claims.Name, claims.Mail)})
	if errors.Is(err, fsm.ErrRemoved) {
		return "", &api.Problem{Status: http.StatusForbidden, Title: http.StatusText(http.StatusForbidden), Code: api.CodeForbidden,
			Detail: "an operator has removed you from this site", Next: "if that is a mistake, tell the operator your subject: " + claims.Subject}
	}
	if errors.Is(err, fsm.ErrInvalid) {
		return "", refuse(api.CodeConflict, "vcn cannot keep what the provider says of you: "+err.Error(), "tell the operator")
	}
	return text, err
}

// applyIfAccepted tries the command of a login on a copy of the state first. So a login that is refused writes nothing to
// the log, however often it is sent.
func (c *Control) applyIfAccepted(ctx context.Context, cmd fsm.Command) error {
	if err := c.cfg.State.View().DryRun().Apply(cmd, c.now()); err != nil {
		return err
	}
	_, err := c.apply(ctx, cmd)
	return err
}

// freeAccount derives an account name that no other person has.
func (c *Control) freeAccount(person, name, mail string) string {
	v := c.cfg.State.View()
	return people.FreeAccount(name, mail, func(account string) bool {
		other, taken := v.PersonByAccount(account)
		return taken && other.ID != person
	})
}

func newSessionSecret() string {
	var b [32]byte
	rand.Read(b[:]) // never fails: crypto/rand
	return hex.EncodeToString(b[:])
}

// session returns the token that a secret makes, and its row without person and expiry. The kind
// in the text is a hint for clients: the person's roles give the rights.
func (c *Control) session(secret string, operator bool) (string, model.Session, error) {
	meta, ok := c.cfg.State.View().Meta()
	if !ok {
		return "", model.Session{}, refuse(api.CodeForming, "this cluster of hosts is not set up yet", "finish vcnd init on the first host")
	}
	t := api.TokenText{Kind: api.TokenProject, ClusterID: meta.ClusterID, Secret: secret, CAFingerprint: pki.Fingerprint(meta.CACert),
		ID: api.SessionPrefix + hex.EncodeToString(api.HashToken(secret)[:16])}
	if operator {
		t.Kind = api.TokenOperator
	}
	return t.String(), model.Session{ID: t.ID, Hash: api.HashToken(t.String())}, nil
}

// LogOut ends a session of a person, or all of them if session is empty.
func (c *Control) LogOut(ctx context.Context, person, session string) error {
	_, err := c.apply(ctx, fsm.SessionEnd{Person: person, ID: session})
	return err
}

// SetProfile replaces the profile of the person who asks.
func (c *Control) SetProfile(ctx context.Context, who caller.Caller, p api.Profile) error {
	if errs := p.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if me, _ := c.cfg.State.View().Person(who.Person); p.Account == "" {
		p.Account = c.freeAccount(me.ID, me.Name, me.Mail)
	}
	_, err := c.apply(ctx, fsm.ProfileSet{Person: who.Person, Account: p.Account, Keys: p.Keys})
	if errors.Is(err, fsm.ErrNameTaken) {
		return refuse(api.CodeConflict, "somebody else has the account name "+p.Account, "choose another name")
	}
	return problem(err)
}
