package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cluster/pki"
	"vcn/daemon/people"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/rolls"
)

// joinPeersMax bounds the gossip addresses a joining host is told.
const joinPeersMax = 16

// CreateToken makes a token. Its secret is only in the answer: the state keeps a hash.
// A manager's token makes none that outlives it, or it could renew itself for ever.
func (c *Control) CreateToken(ctx context.Context, who caller.Caller, req api.TokenRequest) (api.Token, error) {
	if req.Kind == api.TokenProject {
		req.Project = cmp.Or(req.Project, who.Project)
	}
	errs := append(req.Defaults().Validate(), checkReplaced(c.cfg.State.View(), req)...)
	var latest time.Time
	if own, _ := c.cfg.State.View().TokenByID(who.Token); own.Kind == api.TokenProject && who.Person == "" {
		latest = own.Expires
		if life, err := api.ParseDuration(req.For); err == nil && c.now().Add(life).After(latest) {
			errs = append(errs, api.FieldError{Field: "for", Value: req.For, Want: "a life that ends with the token that asks, at " + latest.Format(time.RFC3339) + ", or earlier"})
		}
	}
	if len(errs) > 0 {
		return api.Token{}, api.Invalid("the token request is not valid", errs)
	}
	return c.makeToken(ctx, who, req.Defaults(), latest)
}

// makeToken makes the token of a valid request. It ends no later than latest, unless that is zero.
func (c *Control) makeToken(ctx context.Context, who caller.Caller, req api.TokenRequest, latest time.Time) (api.Token, error) {
	life, err := api.ParseDuration(req.For)
	if err != nil {
		return api.Token{}, fmt.Errorf("create token: %w", err)
	}
	meta, ok := c.cfg.State.View().Meta()
	if !ok {
		return api.Token{}, fmt.Errorf("create token: %w", fsm.ErrNotInitialized)
	}
	text, row, err := NewToken(meta.ClusterID, meta.CACert, req.Kind)
	if err != nil {
		return api.Token{}, err
	}
	row.Project, row.Note, row.Replaces = req.Project, req.Note, req.Replaces
	row.Maker, row.Author = people.PersonBehind(c.cfg.State.View(), who), people.AuthorBehind(c.cfg.State.View(), who)
	if req.Role != api.RoleMember { // a stored token without a role is a member
		row.Role = req.Role
	}
	row.Created, row.Expires = c.now(), c.now().Add(life)
	if !latest.IsZero() && row.Expires.After(latest) {
		row.Expires = latest
	}
	if _, err := c.apply(ctx, fsm.TokenCreate{Token: row, By: who.Name}); err != nil {
		return api.Token{}, problem(err)
	}
	c.cfg.Log.Info("token created", "token", row.ID, "kind", row.Kind, "project", row.Project, "by", who.Name)
	made := row.Shown()
	made.Secret = text
	return made, nil
}

// NewToken returns the text of a new token, and its row without project and expiry. vcnd init
// makes the first operator's token with it.
func NewToken(clusterID string, caPEM []byte, kind api.TokenKind) (text string, row model.Token, err error) {
	id := uuid.NewV7().String()
	text, err = tokenText(clusterID, pki.Fingerprint(caPEM), kind, id)
	return text, model.Token{ID: id, Kind: kind, Hash: api.HashToken(text)}, err
}

// tokenText returns the text of a new token with a random secret.
func tokenText(clusterID, caFingerprint string, kind api.TokenKind, id string) (string, error) {
	var secret [32]byte
	if _, err := rand.Read(secret[:]); err != nil {
		return "", fmt.Errorf("make token: %w", err)
	}
	text := api.TokenText{Kind: kind, ClusterID: clusterID, ID: id,
		Secret: hex.EncodeToString(secret[:]), CAFingerprint: caFingerprint}.String()
	if _, err := api.ParseToken(text); err != nil {
		return "", fmt.Errorf("make token: %w", err)
	}
	return text, nil
}

// RevokeToken removes a token. It keeps the last token of an operator, because without it only
// root on a voter could make another.
func (c *Control) RevokeToken(ctx context.Context, who caller.Caller, id string) error {
	missing := advise(api.CodeNotFound, "there is no token "+id, wording.Listed("token list"))
	row, ok := c.cfg.State.View().TokenByID(id)
	if !ok {
		return missing // without an entry in the log
	}
	if row.Operates() {
		done, err := c.revoking.Claim(ctx, "") // two operators could revoke each other's token
		if err != nil {
			return unconfirmed()
		}
		defer done()
		if !c.otherOperator(id) {
			return advise(api.CodeConflict, "this is the last operator token: without one only root on a voter can make tokens",
				api.Step("make another first%s, and revoke this one with it", api.Hint("vcnctl token create --kind operator")))
		}
	}
	_, err := c.apply(ctx, fsm.TokenRevoke{ID: id, By: who.Name})
	if errors.Is(err, fsm.ErrNotFound) {
		return missing
	}
	return err
}

// otherOperator reports whether an operator has a valid token other than id.
func (c *Control) otherOperator(id string) bool {
	now := c.now()
	return slices.ContainsFunc(c.cfg.State.View().Tokens(), func(t model.Token) bool {
		return t.Operates() && t.ID != id && t.Expires.After(now)
	})
}

// WantImages has missing images of the rolls built. It returns the recipes of all of them, in the
// order of the appliances.
func (c *Control) WantImages(ctx context.Context, req api.ImageRequest) ([]string, error) {
	return c.wantImages(ctx, caller.Site, req)
}

// wantImages is WantImages for the site or for a project.
func (c *Control) wantImages(ctx context.Context, project string, req api.ImageRequest) ([]string, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return nil, api.Invalid("the image request is not valid", errs)
	}
	if len(req.Appliances) == 0 {
		req.Appliances = []string{api.FrontendName, api.DefaultWorkerAppliance}
	}
	w := &plan.Images{Project: project, OS: req.OS, Rolls: req.Rolls, Packages: req.Packages, Appliances: req.Appliances, Fresh: req.Fresh}
	if _, err := c.commitAsk(ctx, request{}, w); err != nil && !errors.Is(err, plan.ErrNothingToDo) {
		return nil, err
	}
	return w.Recipes, nil
}

// RegisterHost adds a host, or updates what the state knows about it.
func (c *Control) RegisterHost(ctx context.Context, h model.Host) error {
	if err := forgotten(c.cfg.State.View(), h.ID); err != nil {
		return err
	}
	err := c.applyHeartbeat(ctx, h.ID, fsm.HostRegister{Host: h}, true)
	switch {
	case errors.Is(err, fsm.ErrState):
		return refuse(api.CodeConflict, reasonOf(err), "stop vcnd on this machine, empty its data directory, and join anew")
	case errors.Is(err, fsm.ErrNameTaken):
		return nameTaken(c.cfg.State.View(), h.Name)
	case errors.Is(err, fsm.ErrInvalid):
		return api.Invalid(reasonOf(err), nil)
	}
	return err
}

// Report records what a host says that it holds.
func (c *Control) Report(ctx context.Context, r model.HostReport) error {
	c.reporters.heard(&r, c.cfg.State.View().AssignmentVersion(r.Host), time.Now())
	onlyImages := !slices.ContainsFunc(r.Objects, func(o model.Object) bool { return o.Kind != model.KindImage })
	err := c.applyHeartbeat(ctx, r.Host, fsm.HostReport(r), onlyImages)
	switch {
	case errors.Is(err, fsm.ErrUnknownHost):
		return refuse(api.CodeNotFound, "this host is not registered", "it registers by itself when it joins")
	case errors.Is(err, fsm.ErrInvalid):
		return api.Invalid(reasonOf(err), nil)
	}
	return err
}

// SignJoin makes a new host a member. It signs the host's request with the cluster's CA, and
// returns what the host needs to speak to the others. remote is the address that the request came
// from; the certificate names it.
//
// A host id belongs to the host that registered it first, whatever has become of that host. A
// token lets a host join; it must not let the host take the place of another one, with its
// volumes and votes. A host that comes back shows its old certificate and proves that it has the
// key.
func (c *Control) SignJoin(ctx context.Context, req api.JoinRequest, remote string) (api.JoinResponse, error) {
	v := c.cfg.State.View()
	if _, ok := v.Meta(); !ok {
		return api.JoinResponse{}, fmt.Errorf("sign join: %w", fsm.ErrNotInitialized)
	}
	if err := forgotten(v, req.HostID); err != nil {
		return api.JoinResponse{}, err
	}
	if h, ok := v.Host(req.HostID); ok && req.Cert != "" && pki.Proves([]byte(req.CSR), []byte(req.Cert)) {
		cert, err := c.RenewHost(ctx, h.ID, []byte(req.CSR), []byte(req.Cert))
		if err != nil {
			return api.JoinResponse{}, err
		}
		return c.welcome(v, cert), nil
	} else if ok {
		return api.JoinResponse{}, refuse(api.CodeConflict, fmt.Sprintf("host id %s belongs to host %s, which is %s", req.HostID, h.Name, h.Status),
			"vcnd join makes a new id each time; a host that has its data directory need not join again")
	}
	if _, ok := v.HostByName(req.Name); ok {
		return api.JoinResponse{}, nameTaken(v, req.Name)
	}
	var ips []net.IP
	if ip := remoteIP(remote); ip != nil {
		ips = append(ips, ip)
	}
	cert, err := HostsCA(v).SignHost([]byte(req.CSR), req.HostID, req.Name, nil, ips)
	if err != nil {
		// The CA is good, so the request is at fault.
		return api.JoinResponse{}, api.Invalid("the join request cannot be signed: "+err.Error(), nil)
	}
	if err := c.pinKey(ctx, v, req.HostID, cert); err != nil {
		return api.JoinResponse{}, err
	}
	c.cfg.Log.Info("host joins", "peer", req.HostID, "name", req.Name, "remote", remote)
	return c.welcome(v, cert), nil
}

func (c *Control) welcome(v *fsm.View, cert []byte) api.JoinResponse {
	meta, _ := v.Meta()
	keys := v.Keyring().Used
	return api.JoinResponse{ClusterID: meta.ClusterID, CA: string(keys.CACert), Cert: string(cert),
		GossipKey: base64.StdEncoding.EncodeToString(keys.GossipKey), Peers: c.gossipPeers()}
}

// RenewHost signs a new certificate for a registered host. old is the host's present one. The
// caller has checked that the request comes from the host.
func (c *Control) RenewHost(_ context.Context, host string, csr, old []byte) ([]byte, error) {
	v := c.cfg.State.View()
	if _, ok := v.Meta(); !ok {
		return nil, fmt.Errorf("renew certificate: %w", fsm.ErrNotInitialized)
	}
	if err := forgotten(v, host); err != nil {
		return nil, err
	}
	h, ok := v.Host(host)
	if !ok {
		return nil, refuse(api.CodeNotFound, "this host is not registered", "it registers by itself when it joins")
	}
	cert, err := HostsCA(v).Renew(csr, old, h.ID, h.Name, everyCA(v)...)
	if err != nil {
		return nil, api.Invalid("the certificate cannot be renewed: "+err.Error(), nil)
	}
	if err := checkPin(v, h, cert); err != nil {
		return nil, err
	}
	c.cfg.Log.Info("host certificate renewed", "peer", h.ID, "name", h.Name)
	return cert, nil
}

func remoteIP(remote string) net.IP {
	ap, err := netip.ParseAddrPort(remote)
	if err != nil {
		return nil
	}
	return net.IP(ap.Addr().Unmap().WithZone("").AsSlice())
}

func (c *Control) gossipPeers() []string {
	var out []string
	for _, m := range c.cfg.Members.Members() {
		if m.Status == model.HostAlive && m.Gossip != "" && len(out) < joinPeersMax {
			out = append(out, m.Gossip)
		}
	}
	return out
}

// HostKey returns the public ssh host key of a node, in the form of authorized_keys. It is empty
// once the reservation has no secrets any more.
func (c *Control) HostKey(r model.Reservation, node string) string {
	if !r.Live() { // the key is kept for the next one of its name
		return ""
	}
	return rolls.Secrets(r.Secrets).HostKey(node)
}

// AccountKey returns the private ssh key with which an account logs in between the nodes, or nil.
func (c *Control) AccountKey(r model.Reservation, account string) []byte {
	return rolls.Secrets(r.Secrets).AccountKey(account)
}
