package client

import (
	"context"
	"net/http"
	"net/url"

	"vcn/api"
)

func personPath(who string) string { return api.PathPeople + "/" + url.PathEscape(who) }

// People returns everybody who has logged in, was added to a project, or was removed.
func (c *Client) People(ctx context.Context) ([]api.Person, error) {
	return list[api.Person](ctx, c, api.PathPeople, nil)
}

// Person returns a person with all that they have. who is an id, a subject, an account name, a mail address or a name.
func (c *Client) Person(ctx context.Context, who string) (api.PersonDetail, error) {
	return get[api.PersonDetail](ctx, c, personPath(who), nil)
}

// OwnPerson is Person for whoever is logged in. It needs no role.
func (c *Client) OwnPerson(ctx context.Context) (api.PersonDetail, error) {
	return c.Person(ctx, "self")
}

// RemovePerson takes all access from a person, and says what is left. With dryRun it changes nothing.
func (c *Client) RemovePerson(ctx context.Context, who string, dryRun bool) (api.PersonRemoval, error) {
	return ask[api.PersonRemoval](ctx, c, call{method: http.MethodPost, path: personPath(who) + "/remove", query: given(params{"dryRun": flag(dryRun)}), repeatable: true})
}

// AdmitPerson lets a removed person log in again.
func (c *Client) AdmitPerson(ctx context.Context, who string) (api.Person, error) {
	return ask[api.Person](ctx, c, call{method: http.MethodPost, path: personPath(who) + "/admit", repeatable: true})
}
