package people

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"vcn/api"
	names "vcn/api/people"
	"vcn/cluster/pki"
	"vcn/daemon/refusal"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// LogIn begins a session of the person whom the provider has named. It returns the token's text.
func (svc *Service) LogIn(ctx context.Context, claims fsm.Claims, life time.Duration) (string, error) {
	text, s, err := svc.session(newSessionSecret(), claims.Operator)
	if err != nil {
		return "", err
	}
	s.Expires = svc.leader.Now().Add(life)
	err = svc.applyIfAccepted(ctx, fsm.SessionBegin{Session: s, Claims: &claims, Account: svc.freeAccount(fsm.PersonID(claims.Issuer, claims.Subject), claims.Name, claims.Mail)})
	if errors.Is(err, fsm.ErrRemoved) {
		return "", &api.Problem{Status: http.StatusForbidden, Title: http.StatusText(http.StatusForbidden), Code: api.CodeForbidden,
			Detail: "an operator has removed you from this site", Next: "if that is a mistake, tell the operator your subject: " + claims.Subject}
	}
	if errors.Is(err, fsm.ErrInvalid) {
		return "", refusal.New(api.CodeConflict, "vcn cannot keep what the provider says of you: "+err.Error(), "tell the operator")
	}
	return text, err
}

// applyIfAccepted tries the command of a login on a copy of the state first. So a login that is refused writes nothing to
// the log, however often it is sent.
func (svc *Service) applyIfAccepted(ctx context.Context, cmd fsm.Command) error {
	if err := svc.leader.View().DryRun().Apply(cmd, svc.leader.Now()); err != nil {
		return err
	}
	return svc.leader.Apply(ctx, cmd)
}

// freeAccount derives an account name that no other person has.
func (svc *Service) freeAccount(person, name, mail string) string {
	v := svc.leader.View()
	return names.FreeAccount(name, mail, func(account string) bool {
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
func (svc *Service) session(secret string, operator bool) (string, model.Session, error) {
	meta, ok := svc.leader.View().Meta()
	if !ok {
		return "", model.Session{}, refusal.New(api.CodeForming, "this cluster of hosts is not set up yet", "finish vcnd init on the first host")
	}
	t := api.TokenText{Kind: api.TokenProject, ClusterID: meta.ClusterID, Secret: secret, CAFingerprint: pki.Fingerprint(meta.CACert),
		ID: api.SessionPrefix + hex.EncodeToString(api.HashToken(secret)[:16])}
	if operator {
		t.Kind = api.TokenOperator
	}
	return t.String(), model.Session{ID: t.ID, Hash: api.HashToken(t.String())}, nil
}

// LogOut ends a session of a person, or all of them if session is empty.
func (svc *Service) LogOut(ctx context.Context, person, session string) error {
	return svc.leader.Apply(ctx, fsm.SessionEnd{Person: person, ID: session})
}

// SetProfile replaces the profile of the person who asks.
func (svc *Service) SetProfile(ctx context.Context, who caller.Caller, p api.Profile) error {
	if errs := p.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if me, _ := svc.leader.View().Person(who.Person); p.Account == "" {
		p.Account = svc.freeAccount(me.ID, me.Name, me.Mail)
	}
	err := svc.leader.Apply(ctx, fsm.ProfileSet{Person: who.Person, Account: p.Account, Keys: p.Keys})
	if errors.Is(err, fsm.ErrNameTaken) {
		return refusal.New(api.CodeConflict, "somebody else has the account name "+p.Account, "choose another name")
	}
	return svc.leader.Problem(err)
}
