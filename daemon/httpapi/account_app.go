package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/appproxy"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	pathApp = api.PathReservations + "/{id}/accounts/{account}/apps/{app}"
	// headerAppsDomain tells the leader the domain of the host that was asked: hosts may differ in it.
	headerAppsDomain = "X-Vcn-Apps-Domain"
	// headerPagesHost tells it by which name the browser reaches the pages.
	headerPagesHost = "X-Vcn-Pages-Host"

	ticketLife = 2 * time.Minute // a browser may ask about the certificate first
)

type appIn struct {
	FindIn
	Account string `path:"account" maxLength:"100"`
	App     string `path:"app" maxLength:"100" doc:"name of the application, such as jupyter"`
	Host    string `query:"host" maxLength:"300" doc:"NAME[:PORT] by which the browser reaches vcn; default: that of this request. It counts only at a site without a domain for applications"`

	Domain        string `header:"X-Vcn-Apps-Domain" hidden:"true"`
	PagesHost     string `header:"X-Vcn-Pages-Host" hidden:"true"`
	Authorization string `header:"Authorization" hidden:"true"`
}

func (s *Server) registerApps() {
	add(s, repeats(always, operation("openApp", http.MethodPost, pathApp, "Get an address that opens a web application of a cluster",
		"The address works for two minutes, at any host. A browser that opens it uses the application as the account, for as long as this request's token may. "+
			"409: the cluster does not run, or the site has no domain for applications.", 200, caller.UseAccount, http.StatusNotFound, http.StatusConflict)), s.openApp)
}

// routeApp is route for openApp.
func (s *Server) routeApp(w http.ResponseWriter, r *http.Request) {
	host := cmp.Or(r.URL.Query().Get("host"), r.Host)
	r.Header.Set(headerPagesHost, host)
	r.Header.Set(headerAppsDomain, appproxy.DomainFor(s.cfg.AppsDomain, host))
	s.route(w, r)
}

func (s *Server) openApp(ctx context.Context, in *appIn) (*oneOf[api.AppAddress], error) {
	v := s.cfg.State.View()
	r, _, err := s.appOf(callerOf(ctx), in.FindIn, in.Account, in.App)
	if err == nil {
		err = s.checkFrontend(&r)
	}
	if err != nil {
		return nil, err
	}
	if in.Domain == "" {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "this site has no domain for web applications yet",
			"an operator has to set pages.apps in vcnd.yaml, as docs/howto/login.md#a-domain-for-notebooks describes")
	}
	keys, err := passKeysOf(v)
	if err != nil {
		return nil, err
	}
	ticket := pass{Auth: in.Authorization, Reservation: r.ID, Account: in.Account, App: in.App, PagesHost: in.PagesHost,
		Expires: time.Now().Add(ticketLife).UTC().Truncate(time.Second)}
	return &oneOf[api.AppAddress]{at(v.Index()), api.AppAddress{URL: appproxy.Address(keys.label(ticket), in.Domain, keys.seal(ticket)), Expires: ticket.Expires}}, nil
}

// appOf returns a reservation and one of its applications, if the caller may open that as an account.
func (s *Server) appOf(who caller.Caller, ref FindIn, account, name string) (model.Reservation, api.RollApp, error) {
	r, user, err := s.accountOf(who, ref, account)
	if err != nil {
		return r, api.RollApp{}, err
	}
	var names []string
	for _, a := range s.source.Apps(r) {
		switch allowed := user.Admin || !a.Admins; {
		case a.Name == name && allowed:
			return r, a, nil
		case a.Name == name:
			return r, api.RollApp{}, newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("only admins of %s may open %s, and %s is none", r.Name, name, account), "")
		case allowed:
			names = append(names, a.Name)
		}
	}
	return r, api.RollApp{}, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("%s has no web application %s", r.Name, name),
		"it has "+cmp.Or(strings.Join(names, ", "), "none: rolls such as jupyter bring them"))
}
