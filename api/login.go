package api

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"net/url"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// The routes of people. Those below PathLogin take no token.
const (
	// PathLogin: GET LoginSite
	// PathLogin/provider: POST ProviderRequest: ProviderAnswer
	// PathLogin/provider/finish: POST ProviderRequest 201 Token
	// PathLogin/device: POST DeviceRequest: DeviceAnswer
	// PathLogin/invitation: POST InvitationCode: Invitation
	// PathLogin/invitation/accept: POST InvitationCode 201 Token
	PathLogin = "/v1/login"
	// PathMe: GET Me
	// PathMe/profile: PUT Profile: Me
	// PathMe/session: DELETE 204 (?all=true)
	// PathMe/devices/{code}: GET Device; POST Device
	// PathMe/projects: POST InvitationCode: Me
	// PathMe/projects/{name}: DELETE: Me
	PathMe = "/v1/me"

	// The pages that links and the provider lead to.
	PageCallback   = "/login/callback"
	PageDevice     = "/login/device"
	PageInvitation = "/invitation"

	// HeaderProject chooses the project of a request that names none.
	HeaderProject = "X-Vcn-Project"

	// IssuerInvited is the issuer of people who come by an invitation. Their subject is PROJECT/NAME.
	IssuerInvited = "vcn"
	// SessionPrefix begins the id of each token that is a person's session.
	SessionPrefix = "s-"
)

// LoginSite says how people log in at a site.
type LoginSite struct {
	Name     string `json:"name" doc:"of the cluster of hosts"`
	Provider string `json:"provider,omitempty" doc:"what people call the site's OpenID Connect provider; empty if people come by invitations"`
	CA       string `json:"ca" doc:"the certificate of the hosts' CA, in PEM"`
}

// ProviderRequest is one of the two steps of a login at the provider. No host remembers the first.
type ProviderRequest struct {
	Origin string `json:"origin" doc:"scheme, name and port of the pages; the provider must know it with /login/callback as a redirect URI"`
	Secret string `json:"secret" doc:"26-128 random characters, the same in both steps; state, nonce and PKCE verifier are derived from it"`
	Code   string `json:"code,omitempty" doc:"in the second step: from the provider's redirect"`
	State  string `json:"state,omitempty" doc:"in the second step: from the provider's redirect"`
}

// ProviderAnswer says where the browser goes to log in.
type ProviderAnswer struct {
	URL string `json:"url"`
}

// DeviceRequest asks whether a person has confirmed the login of a program.
type DeviceRequest struct {
	Secret string `json:"secret" doc:"32 random bytes in lower hex, the same in each request; it becomes the secret of the session"`
	Client string `json:"client" doc:"what asks, for the person who confirms, such as: vcnctl of ana on laptop"`
}

// DeviceAnswer is the state of a program's login.
type DeviceAnswer struct {
	Code  string `json:"code" doc:"what the person enters at /login/device"`
	Token *Token `json:"token,omitempty" doc:"the session, once a person has confirmed; until then, ask again every two seconds"`
}

// Device is a program that waits for its login.
type Device struct {
	Code    string `json:"code"`
	Client  string `json:"client" doc:"what the program says of itself"`
	Address string `json:"address" doc:"where its requests come from"`
}

// Profile is what a person gives once for all clusters.
type Profile struct {
	Account string   `json:"account,omitempty" doc:"name of the account in clusters, unique on the site: 1-31 of a-z, 0-9, '_' and '-', starting with a letter; default: made from the person's name"`
	Keys    []string `json:"keys,omitempty" doc:"ssh public keys, as in authorized_keys, at most 50"`
}

// Me is the person who is logged in.
type Me struct {
	ID           string       `json:"id"`
	Issuer       string       `json:"issuer"`
	Subject      string       `json:"subject"`
	Name         string       `json:"name" doc:"for people"`
	Mail         string       `json:"mail,omitempty"`
	Groups       []string     `json:"groups,omitempty" doc:"as the provider said at the last login"`
	GroupsUntil  time.Time    `json:"groupsUntil,omitzero" doc:"when the groups and their roles lapse, unless the person logs in before"`
	Warning      string       `json:"warning,omitempty" doc:"for people: that the roles lapse soon by the site's policy, and what to do"`
	WarningParts Text         `json:"warningParts,omitempty" doc:"warning in typed parts; absent if it has only words and times"`
	Notes        []string     `json:"notes,omitempty" doc:"for people: what the provider has not said, and what follows from that"`
	Operator     bool         `json:"operator,omitempty"`
	Projects     []Membership `json:"projects,omitempty"`
	Advice       string       `json:"advice,omitempty" doc:"for a person without any role: whom to ask"`
	Profile      Profile      `json:"profile"`
	Session      Token        `json:"session" doc:"its note names the program that it was made for; a browser's has none. Its project counts where a request names none"`

	Helpdesk bool `json:"helpdesk,omitempty" doc:"the person may read the state of the whole site, and enlarge homes"`

	CanOwnHomes bool `json:"canOwnHomes,omitempty" doc:"volumes record their person; always true"`
}

// Membership is a person's role in one project.
type Membership struct {
	Project string      `json:"project"`
	Role    ProjectRole `json:"role"`

	Suspended string `json:"suspended,omitempty" doc:"why the project is suspended; empty if it is not"`
}

// InvitationRequest asks for a link that works once.
type InvitationRequest struct {
	Name  string      `json:"name" doc:"whom it is for, unique in the project: a name or a mail address. The hosts spell it with 1-64 of a-z, 0-9 and . _ @ + -"`
	Role  ProjectRole `json:"role,omitempty" doc:"viewer, member or manager; default: member"`
	Again bool        `json:"again,omitempty" doc:"the link lets the person in again who came by this name; their roles stay, and their other sessions end"`
}

// Invitation is a link that nobody has used.
type Invitation struct {
	Project  string      `json:"project"`
	Name     string      `json:"name"`
	Role     ProjectRole `json:"role,omitempty"`
	Shown    string      `json:"shown,omitempty" doc:"the name as it was typed"`
	Again    bool        `json:"again,omitempty"`
	Provider bool        `json:"provider,omitempty" doc:"the link makes a member of whoever logs in at the provider"`
	By       string      `json:"by"`
	Expires  time.Time   `json:"expires"`
	Path     string      `json:"path,omitempty" doc:"the link, below the address of any host; only in the answer that makes it"`
}

// InvitationCode is the secret of an invitation's link.
type InvitationCode struct {
	Code string `json:"code"`
}

// IsSession reports whether the token is a person's session.
func (t TokenText) IsSession() bool { return strings.HasPrefix(t.ID, SessionPrefix) }

// deviceAlphabet is Crockford's: it has no letters that look like digits.
const deviceAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

// DeviceCode returns the short code of a program's secret: 60 bits of its hash, as XXXX-XXXX-XXXX.
func DeviceCode(secret string) string {
	sum := sha256.Sum256([]byte("device code " + secret))
	code, _ := ParseDeviceCode(base32.NewEncoding(deviceAlphabet).EncodeToString(sum[:])[:12])
	return code
}

// ParseDeviceCode reads a short code as people type it. The error is a FieldError.
func ParseDeviceCode(text string) (string, error) {
	s := strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1").Replace(strings.ToUpper(text))
	if len(s) != 12 || strings.Trim(s, deviceAlphabet) != "" {
		return "", WrongField("code", text, Textf("the 12 letters and digits that the login command shows%s", Hint("vcnctl login")))
	}
	return s[:4] + "-" + s[4:8] + "-" + s[8:], nil
}

var (
	inviteeShape      = lazyregexp.New(`^[a-z0-9][a-z0-9._@+-]{0,63}$`)
	deviceSecretShape = lazyregexp.New(`^[0-9a-f]{64}$`)
)

// Validate checks a step of a login at the provider.
func (r ProviderRequest) Validate() []FieldError {
	var c checker
	if u, err := url.Parse(r.Origin); err != nil || u.Host == "" || r.Origin != "https://"+u.Host {
		c.bad("origin", r.Origin, "https://NAME or https://NAME:PORT")
	}
	if len(r.Secret) < 26 || len(r.Secret) > 128 {
		c.bad("secret", "", "26-128 random characters")
	}
	if len(r.Code) > 8192 {
		c.bad("code", "", "at most 8192 bytes")
	}
	return c.errs
}

// Validate checks the request of a program that waits for its login.
func (r DeviceRequest) Validate() []FieldError {
	var c checker
	if !deviceSecretShape.MatchString(r.Secret) {
		c.bad("secret", "", "32 random bytes in lower hex")
	}
	if r.Client == "" {
		c.bad("client", "", "what asks, such as: vcnctl of ana on laptop")
	}
	c.oneLine("client", r.Client, DescriptionMax)
	return c.errs
}

// Validate checks a profile. Both of its parts may be empty.
func (p Profile) Validate() []FieldError {
	var c checker
	if want := AccountFault(p.Account); p.Account != "" && want != "" {
		c.bad("account", p.Account, want)
	}
	if len(p.Keys) > 0 {
		c.keys("keys", p.Keys)
	}
	return c.errs
}

// Validate checks the request for an invitation.
func (r InvitationRequest) Validate() []FieldError {
	var c checker
	if !inviteeShape.MatchString(r.Name) {
		c.bad("name", r.Name, "1-64 of a-z, 0-9 and . _ @ + -, such as ana or ana@example.org")
	}
	switch {
	case r.Again && r.Role != "":
		c.unusable("role", string(r.Role), "a person who is invited again keeps their roles")
	case r.Role != "" && r.Role != RoleViewer && r.Role != RoleMember && r.Role != RoleManager:
		c.bad("role", string(r.Role), fmt.Sprintf("%s, %s or %s", RoleViewer, RoleMember, RoleManager))
	}
	return c.errs
}
