package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"

	"vcn/api"
)

// LoginSite returns how people log in. Like the next five calls, it needs no token.
func (c *Client) LoginSite(ctx context.Context) (api.LoginSite, error) {
	return get[api.LoginSite](ctx, c, api.PathLogin, nil)
}

// BeginLogin returns where a browser logs in at the site's provider.
func (c *Client) BeginLogin(ctx context.Context, r api.ProviderRequest) (api.ProviderAnswer, error) {
	return ask[api.ProviderAnswer](ctx, c, call{method: http.MethodPost, path: api.PathLogin + "/provider", body: r, repeatable: true})
}

// FinishLogin returns the session of whoever has logged in at the provider.
func (c *Client) FinishLogin(ctx context.Context, r api.ProviderRequest) (api.Token, error) {
	return ask[api.Token](ctx, c, call{method: http.MethodPost, path: api.PathLogin + "/provider/finish", body: r})
}

// PollDevice asks once whether a person has confirmed the login of this program.
func (c *Client) PollDevice(ctx context.Context, r api.DeviceRequest) (api.DeviceAnswer, error) {
	return ask[api.DeviceAnswer](ctx, c, call{method: http.MethodPost, path: api.PathLogin + "/device", body: r, repeatable: true})
}

// Invitation returns what the link with a code is for.
func (c *Client) Invitation(ctx context.Context, code string) (api.Invitation, error) {
	return ask[api.Invitation](ctx, c, call{method: http.MethodPost, path: api.PathLogin + "/invitation", body: api.InvitationCode{Code: code}, repeatable: true})
}

// AcceptInvitation uses a link up, and returns the session of the person whom it is for.
func (c *Client) AcceptInvitation(ctx context.Context, code string) (api.Token, error) {
	return ask[api.Token](ctx, c, call{method: http.MethodPost, path: api.PathLogin + "/invitation/accept", body: api.InvitationCode{Code: code}})
}

// Me returns the person whose session the token is.
func (c *Client) Me(ctx context.Context) (api.Me, error) {
	return get[api.Me](ctx, c, api.PathMe, nil)
}

// SetProfile replaces the person's account name and ssh keys.
func (c *Client) SetProfile(ctx context.Context, p api.Profile) (api.Me, error) {
	return ask[api.Me](ctx, c, call{method: http.MethodPut, path: api.PathMe + "/profile", body: p, repeatable: true})
}

// LogOut ends this session, or all sessions of the person.
func (c *Client) LogOut(ctx context.Context, all bool) error {
	q := given(params{"all": flag(all)})
	return c.tell(ctx, call{method: http.MethodDelete, path: api.PathMe + "/session", query: q, repeatable: true})
}

// Device returns the program that waits for its login with a code.
func (c *Client) Device(ctx context.Context, code string) (api.Device, error) {
	return get[api.Device](ctx, c, api.PathMe+"/devices/"+url.PathEscape(code), nil)
}

// ConfirmDevice logs that program in as the person.
func (c *Client) ConfirmDevice(ctx context.Context, code string) (api.Device, error) {
	return ask[api.Device](ctx, c, call{method: http.MethodPost, path: api.PathMe + "/devices/" + url.PathEscape(code)})
}

// JoinProject uses a link up, and makes the person a member.
func (c *Client) JoinProject(ctx context.Context, code string) (api.Me, error) {
	return ask[api.Me](ctx, c, call{method: http.MethodPost, path: api.PathMe + "/projects", body: api.InvitationCode{Code: code}})
}

// LeaveProject removes the person from a project. The answer has the role that a rule still gives them.
func (c *Client) LeaveProject(ctx context.Context, project string) (api.Me, error) {
	return ask[api.Me](ctx, c, call{method: http.MethodDelete, path: api.PathMe + "/projects/" + url.PathEscape(project)})
}

func invitationsPath(project string) string {
	return api.PathProjects + "/" + url.PathEscape(project) + "/invitations"
}

// Invite makes a link that lets one person into a project. The link is shown this once.
func (c *Client) Invite(ctx context.Context, project string, r api.InvitationRequest) (api.Invitation, error) {
	return ask[api.Invitation](ctx, c, call{method: http.MethodPost, path: invitationsPath(project), body: r})
}

// Invitations lists the links to a project that nobody has used, without the links themselves.
func (c *Client) Invitations(ctx context.Context, project string) ([]api.Invitation, error) {
	return list[api.Invitation](ctx, c, invitationsPath(project), nil)
}

// RevokeInvitation ends the link that was made for a name.
func (c *Client) RevokeInvitation(ctx context.Context, project, name string) error {
	return c.tell(ctx, call{method: http.MethodDelete, path: invitationsPath(project) + "/" + url.PathEscape(name), repeatable: true})
}

// orSystemRoots also takes a certificate that this machine trusts for the name that was dialled. A host
// that was dialled by its address has no such name.
func orSystemRoots(pinned func(tls.ConnectionState) error) func(tls.ConnectionState) error {
	return func(cs tls.ConnectionState) error {
		err := pinned(cs)
		if err == nil || cs.ServerName == "" || len(cs.PeerCertificates) == 0 {
			return err
		}
		between := x509.NewCertPool()
		for _, c := range cs.PeerCertificates[1:] {
			between.AddCert(c)
		}
		if _, untrusted := cs.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: cs.ServerName, Intermediates: between}); untrusted != nil {
			return err
		}
		return nil
	}
}
