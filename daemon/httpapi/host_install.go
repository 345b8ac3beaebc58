package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type installRoutes group[installControl]

type installControl interface {
	CreateToken(ctx context.Context, who caller.Caller, req api.TokenRequest) (api.Token, error)
	RevokeToken(ctx context.Context, who caller.Caller, id string) error
}

const (
	// pathInstalls is where a host is asked about the machines that it installs: POST installCall.
	pathInstalls = "/internal/installs"

	installHostsMax  = 5                // that a new host may ask to join
	installAnswerMax = 10 * time.Second // for one host's answer
	installTokenLife = "1h"
)

// Installer has machines install themselves from this host.
type Installer interface {
	Order(o InstallOrder) (api.Install, error)
	// Try returns the refusal that an order would get.
	Try(req api.InstallRequest) error
	List() []api.Install
	Erase(mac string, req api.EraseRequest) (api.Install, error)
	Cancel(mac string) error
}

// InstallOrder is an installation with what the machine needs to join.
type InstallOrder struct {
	api.InstallRequest
	Token string   `json:"token"`
	Hosts []string `json:"hosts"` // URLs of APIs
}

// installCall asks a host for one thing: an order, the dry run of one, an erasure, a cancellation, or with
// none of them a list. A host of release 0.6 does not know Try, and answers it with the list.
type installCall struct {
	Order  *InstallOrder       `json:"order,omitempty"`
	Try    *api.InstallRequest `json:"try,omitempty"`
	MAC    string              `json:"mac,omitempty"`
	Erase  *api.EraseRequest   `json:"erase,omitempty"`
	Cancel bool                `json:"cancel,omitempty"`
}

func (s installRoutes) registerInstalls() {
	one := api.PathInstalls + "/{mac}"
	add(s, operation("listInstalls", http.MethodGet, api.PathInstalls, "Machines that install themselves as hosts", "", 200, caller.ReadHosts),
		func(ctx context.Context, _ *nothing) (*listOf[api.Install], error) {
			v := s.cfg.State.View()
			return listAt(v.Index(), s.installs(ctx, v)), nil
		})
	addRequest(s, repeats(always, operation("orderInstall", http.MethodPost, api.PathInstalls, "Have a machine install itself as a host when it boots next",
		"It boots from the network by the card with that hardware address, and may join for an hour. A disk with something on it is not written before that was confirmed. "+
			"An earlier order for the machine ends. 409: no host has an installation network, or there is a host of that name.", 202, caller.ManageHosts, http.StatusConflict)), s.orderInstall)
	addRequest(s, repeats(always, operation("eraseForInstall", http.MethodPost, one+"/erase", "Let a machine install itself on a disk that has something on it",
		"Model and size are those that the machine reports.", 200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)), s.eraseForInstall)
	add(s, repeats(always, operation("cancelInstall", http.MethodDelete, one, "Take an installation back", "The machine cannot join any more. One that writes its disk stops.", 204, caller.ManageHosts, http.StatusNotFound)),
		s.cancelInstall)
}

// installers are the hosts that install machines now.
func (s installRoutes) installers(v *fsm.View) (out []model.Host) {
	for _, m := range s.cfg.Cluster.Members() {
		if h, ok := v.Host(m.HostID); ok && m.Installs && m.Status == model.HostAlive {
			out = append(out, h)
		}
	}
	slices.SortFunc(out, func(a, b model.Host) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// installs collects what all hosts install. One that does not answer is passed over.
func (s installRoutes) installs(ctx context.Context, v *fsm.View) []api.Install {
	all := []api.Install{}
	for _, h := range s.installers(v) {
		list, err := s.askInstaller(ctx, h, installCall{})
		if err != nil {
			s.cfg.Log.Warn("cannot ask for installations", "peer", h.Name, "err", err)
		}
		for _, i := range list {
			i.From = h.Name
			if there, ok := v.HostByName(i.Name); ok && i.State == api.InstallRestarting && there.Status == model.HostAlive {
				i.State, i.Message = api.InstallJoined, ""
			}
			all = append(all, i)
		}
	}
	return all
}

type orderIn struct {
	BodyIn
	DryRun bool `query:"dryRun" doc:"give the refusal that the request would get, and order nothing"`
}

func (s installRoutes) orderInstall(ctx context.Context, in *orderIn, req api.InstallRequest) (*oneOf[api.Install], error) {
	req = req.Defaults()
	if wrong := req.Validate(); len(wrong) > 0 {
		return nil, api.Invalid("", wrong)
	}
	v := s.cfg.State.View()
	from, err := s.installerFor(v, req.From)
	if err != nil {
		return nil, err
	}
	if h, ok := v.HostByName(req.Name); ok && h.Status != model.HostForgotten {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "there is a host "+req.Name, "").
			Advise(wording.Run("give the new one another name, or remove the old one", "host forget "+req.Name))
	}
	if in.DryRun {
		_, err := s.askInstaller(ctx, from, installCall{Try: &req})
		req.From = from.Name
		return answerOf(s, api.Install{InstallRequest: req, State: api.InstallOrdered}, err)
	}
	o := InstallOrder{InstallRequest: req}
	for _, h := range s.presenter(v).Hosts(s.cfg.Cluster.Members()) {
		if h.Status == model.HostAlive && len(o.Hosts) < installHostsMax {
			o.Hosts = append(o.Hosts, "https://"+h.APIAddress)
		}
	}
	s.endInstallTokens(ctx, req.MAC)
	t, err := s.control.CreateToken(ctx, callerOf(ctx), api.TokenRequest{Kind: api.TokenJoin, For: installTokenLife, Note: installNote(req.MAC)})
	if err != nil {
		return nil, err
	}
	o.Token = t.Secret
	list, err := s.askInstaller(ctx, from, installCall{Order: &o})
	if err != nil {
		s.endInstallTokens(ctx, req.MAC)
		return nil, err
	}
	list[0].From = from.Name
	return answerOf(s, list[0], nil)
}

// installerFor returns the host that people mean, or the only one.
func (s installRoutes) installerFor(v *fsm.View, ref string) (model.Host, error) {
	all := s.installers(v)
	var names []string
	for _, h := range all {
		if h.ID == ref || h.Name == ref || ref == "" && len(all) == 1 {
			return h, nil
		}
		names = append(names, h.Name)
	}
	switch {
	case len(all) == 0:
		return model.Host{}, newProblem(http.StatusConflict, api.CodeConflict, "no host installs machines",
			"write install: {interface: CARD} into the vcnd.yaml of a host with a card in the installation network, and restart its vcnd")
	case ref == "":
		return model.Host{}, newProblem(http.StatusConflict, api.CodeConflict, "several hosts install machines: "+strings.Join(names, ", "), "").
			Advise(wording.Flag("", "say which", "with --from"))
	}
	return model.Host{}, api.Invalid("", []api.FieldError{{Field: "from", Value: ref, Want: "a host that installs machines: " + strings.Join(names, ", ")}})
}

func installNote(mac string) string { return "installs " + mac }

// endInstallTokens revokes what an earlier order gave to a machine.
func (s installRoutes) endInstallTokens(ctx context.Context, mac string) {
	for _, t := range s.cfg.State.View().Tokens() {
		if t.Kind == api.TokenJoin && t.Note == installNote(mac) {
			if err := s.control.RevokeToken(ctx, callerOf(ctx), t.ID); err != nil {
				s.cfg.Log.Warn("revoke the token of a machine", "mac", mac, "err", err) // it ends by itself
			}
		}
	}
}

type eraseIn struct {
	MAC string `path:"mac" maxLength:"40" doc:"hardware address of the machine's card"`
	BodyIn
}

func (s installRoutes) eraseForInstall(ctx context.Context, in *eraseIn, req api.EraseRequest) (*oneOf[api.Install], error) {
	if wrong := req.Validate(); len(wrong) > 0 {
		return nil, api.Invalid("", wrong)
	}
	i, h, err := s.findInstall(ctx, in.MAC)
	if err != nil {
		return nil, err
	}
	list, err := s.askInstaller(ctx, h, installCall{MAC: i.MAC, Erase: &req})
	if err != nil {
		return nil, err
	}
	list[0].From = h.Name
	return answerOf(s, list[0], nil)
}

type installRefIn struct {
	MAC    string `path:"mac" maxLength:"40" doc:"hardware address of the machine's card"`
	DryRun bool   `query:"dryRun" doc:"give the refusal that the request would get, and cancel nothing"`
}

func (s installRoutes) cancelInstall(ctx context.Context, in *installRefIn) (*struct{}, error) {
	i, h, err := s.findInstall(ctx, in.MAC)
	if err != nil || in.DryRun {
		return nil, err
	}
	s.endInstallTokens(ctx, i.MAC)
	_, err = s.askInstaller(ctx, h, installCall{MAC: i.MAC, Cancel: true})
	return nil, err
}

// findInstall looks for a machine's installation on all hosts.
func (s installRoutes) findInstall(ctx context.Context, ref string) (api.Install, model.Host, error) {
	mac, err := api.ParseMAC(ref)
	if err != nil {
		return api.Install{}, model.Host{}, api.Invalid("", []api.FieldError{err.(api.FieldError)})
	}
	v := s.cfg.State.View()
	for _, i := range s.installs(ctx, v) {
		if i.MAC == mac {
			h, _ := v.HostByName(i.From)
			return i, h, nil
		}
	}
	return api.Install{}, model.Host{}, newProblem(http.StatusNotFound, api.CodeNotFound, "nobody has ordered the installation of "+mac, "").
		Advise(api.Step("check the list of installations%s", api.Hint("vcnctl host install --list")))
}

// askInstaller asks a host, which may be this one. A call about one machine is answered by its installation.
func (s installRoutes) askInstaller(ctx context.Context, h model.Host, call installCall) ([]api.Install, error) {
	if h.ID == s.cfg.HostID {
		return s.install(call)
	}
	ctx, cancel := context.WithTimeout(ctx, installAnswerMax)
	defer cancel()
	res, err := s.postHost(ctx, h.ID, pathInstalls, call)
	if err != nil {
		return nil, newProblem(http.StatusServiceUnavailable, api.CodeNoLeader, fmt.Sprintf("host %s, which installs machines, does not answer: %v", h.Name, err), "see on it: journalctl -u vcnd")
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("ask host %s to install: %w", h.Name, refusalIn(res))
	}
	var list api.List[api.Install]
	if err := json.NewDecoder(http.MaxBytesReader(nil, res.Body, BodyBytesMax)).Decode(&list); err != nil {
		return nil, fmt.Errorf("read the answer of host %s: %w", h.Name, err)
	}
	return list.Items, nil
}

// install does on this host what a call asks for.
func (s *Server) install(call installCall) ([]api.Install, error) {
	if s.cfg.Installer == nil {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "host "+s.cfg.HostName+" installs no machines", "write install: {interface: CARD} into its vcnd.yaml")
	}
	var one api.Install
	var err error
	switch {
	case call.Order != nil:
		one, err = s.cfg.Installer.Order(*call.Order)
	case call.Try != nil:
		return nil, s.cfg.Installer.Try(*call.Try)
	case call.Erase != nil:
		one, err = s.cfg.Installer.Erase(call.MAC, *call.Erase)
	case call.Cancel:
		return nil, s.cfg.Installer.Cancel(call.MAC)
	default:
		return s.cfg.Installer.List(), nil
	}
	return []api.Install{one}, err
}

// serveInstalls is asked by other hosts.
func (s *Server) serveInstalls(w http.ResponseWriter, r *http.Request) {
	var call installCall
	var list api.List[api.Install]
	err := readJSON(w, r, BodyBytesMax, &call)
	if err == nil {
		list.Items, err = s.install(call)
	}
	s.reply(w, r, list, err)
}
