package fsm

import (
	"errors"
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// TokenCreate adds a token.
type TokenCreate struct {
	Token model.Token
	By    string `json:",omitempty"` // who made it, for people
}

// ErrRole refuses a token whose maker has lost the role to make it.
var ErrRole = errors.New("the person does not have the role")

var _ = register[TokenCreate](TypeTokenCreate)

func (c TokenCreate) apply(t *tx) error {
	if t.has(defaultLimits) {
		if err := t.limitIfNew(c.Token.Project, c.By); err != nil {
			return err
		}
	}
	if err := t.addToken(c.Token); err != nil {
		return err
	}
	if t.has(tokenEvents) {
		k := c.Token
		t.emit("", "", event.TokenCreated{Token: eventToken(&k), Project: k.Project, Role: k.Role, Note: clip(k.Note), Expires: k.Expires.UTC(), By: actorOf(c.By)})
	}
	return nil
}

func (t *tx) addToken(k model.Token) error {
	if !validID(k.ID) {
		return invalid("token id %q", k.ID)
	}
	if len(k.Hash) != 32 {
		return invalid("token hash of %d bytes: want a SHA-256", len(k.Hash))
	}
	switch k.Kind {
	case api.TokenOperator, api.TokenJoin:
	case api.TokenProject, api.TokenFeed:
		if k.Project == "" {
			return invalid("a project token without a project")
		}
	default:
		return invalid("token kind %q", k.Kind)
	}
	if !k.Kind.Allows(k.Role) {
		return invalid("role %q of a %s token", k.Role, k.Kind)
	}
	if err := t.checkNotRemoved(k.Author, "the maker of the token"); err != nil {
		return err
	}
	if !t.backed(&k) {
		return fmt.Errorf("%w %s in project %s", ErrRole, k.MakerRole(), k.Project)
	}
	if !k.Expires.After(t.now) || k.Expires.After(t.now.Add(model.HorizonMax)) {
		return invalid("token expiry %s: want a time ahead", k.Expires)
	}
	if _, dup := first[model.Token](t.reader, tabTokens, "id", key(k.ID)); dup {
		return fmt.Errorf("token %q: %w", k.ID, ErrExists)
	}
	k.Created, k.Expires = t.now, k.Expires.UTC()
	t.put(tabTokens, &k)
	return nil
}

func eventToken(k *model.Token) event.Token { return event.Token{Type: k.Kind, ID: k.ID} }
