package webui_test

import (
	"context"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"vcn/api/client"
)

// withoutPage has each route of the API that no page asks through api/client, with the reason.
var withoutPage = map[string]string{
	"GET /v1/approvals/{id}":             "the list has all that a page shows of one",
	"GET /v1/reservations/{id}/packages": "the page of a cluster has the same as CycloneDX",
	"GET /v1/ca":                         "it is a step of replacing the CA, which vcnctl ca sees through; the page of the hosts shows how far that is",
	"POST /v1/ca/retire":                 "it is a step of replacing the CA, which vcnctl ca sees through; the page of the hosts shows how far that is",
	"POST /v1/ca/rotate":                 "it is a step of replacing the CA, which vcnctl ca sees through; the page of the hosts shows how far that is",
	"GET /v1/calendar.ics":               "calendar programs ask it",
	"GET /v1/deleted-volumes/{id}":       "the list has all that a page shows of one",
	"GET /v1/hosts/{id}/pprof":           "only Go's tools read a profile",
	"POST /v1/hosts/{id}/restart":        "it is a step of vcnctl upgrade, which keeps the order of hosts",
	"POST /v1/installs":                  "an installation erases a machine, and is ordered with vcnctl; the page of the hosts shows how far it is",
	"DELETE /v1/installs/{mac}":          "an installation erases a machine, and is ordered with vcnctl; the page of the hosts shows how far it is",
	"POST /v1/installs/{mac}/erase":      "an installation erases a machine, and is ordered with vcnctl; the page of the hosts shows how far it is",
	"GET /v1/join":                       "a new host asks it",
	"POST /v1/join":                      "a new host asks it",
	"GET /v1/leases":                     "it serves to debug the network; the page of the hosts shows what is free of each pool",
	"POST /v1/login/device":              "vcnctl asks it while a person confirms on /login/device",
	"GET /v1/offers/{id}":                "the list has all that a page shows of one",
	"GET /v1/people/self":                "the overview and the profile show people what they have",
	"POST /v1/roll-checks":               "the page of rolls adds a roll, which checks the same",
	"POST /v1/pools":                     "pools change together with the site's network, by vcnctl; the page of the hosts shows them",
	"POST /v1/pools/retire":              "pools change together with the site's network, by vcnctl; the page of the hosts shows them",
	"POST /v1/pools/gateway":             "pools change together with the site's network, by vcnctl; the page of the hosts shows them",
	"POST /v1/pools/remove":              "pools change together with the site's network, by vcnctl; the page of the hosts shows them",
	"GET /v1/reservations/{id}/accounts/{account}/files/content": "the page of files passes its stream on, without api/client",
	"PUT /v1/reservations/{id}/accounts/{account}/files/content": "the page of files passes its stream on, without api/client",

	"GET /v1/reservations/{id}/accounts/{account}/files/archive":    "the page of files passes its stream on, without api/client",
	"GET /v1/reservations/{id}/accounts/{account}/files/collection": "the page of files passes its stream on, without api/client",
	"GET /v1/reservations/{id}/ssh":                                 "a browser has no ssh client, and gets the terminal",
	"GET /v1/reservations/{id}/accounts/{account}/shell":            "the page of the terminal passes its websocket on, without api/client",
	"POST /v1/reservations/{id}/codes":                              "pages make personal links instead of one-time codes",
	"GET /v1/reservations/{id}/nodes/{node}/terminal":               "the page of a console passes its websocket on, without api/client",

	"OPTIONS /v1/reservations/{id}/accounts/{account}/files/uploads":        "clients of tus ask it",
	"POST /v1/reservations/{id}/accounts/{account}/files/uploads":           "the page of files passes its stream on, without api/client",
	"GET /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}":   "the page of files finds an upload again by its key",
	"PATCH /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}": "the page of files passes its stream on, without api/client",

	"GET /v1/series":       "pages show a series as a course",
	"GET /v1/series/{id}":  "pages show a series as a course",
	"GET /v1/snapshot":     "a snapshot has all secrets of the site, and belongs into a backup, not into a browser's downloads",
	"PUT /v1/snapshot/key": "its key is made on the operator's own machine",
	"GET /v1/snapshots":    "the page of the hosts warns when snapshots are missing",
}

func TestEachRouteOfTheAPIHasAPageOrAReason(t *testing.T) {
	routes, mux := routesOfAPI(t), http.NewServeMux()
	for _, route := range routes {
		mux.Handle(route, http.NotFoundHandler())
	}
	usedBy := map[string]string{}
	for _, method := range clientMethodsOfPages(t) {
		for _, r := range requestsOf(t, method) {
			if _, route := mux.Handler(r); route != "" && !strings.Contains(r.URL.Path, "//") {
				usedBy[route] = method
			}
		}
	}
	const list = "withoutPage in daemon/webui/routes_test.go"
	for _, route := range routes {
		switch method, listed := usedBy[route], withoutPage[route] != ""; {
		case method == "" && !listed:
			t.Errorf("no page uses %s. Call it from a page through api/client, or add this line to %s:\n\t%q: \"WHY NO PAGE NEEDS IT\",", route, list, route)
		case method != "" && listed:
			t.Errorf("a page uses %s, by Client.%s. Delete its line from %s.", route, method, list)
		}
	}
	for route := range withoutPage {
		if !slices.Contains(routes, route) {
			t.Errorf("docs/openapi.json has no route %s. Delete its line from %s, or run make update.", route, list)
		}
	}
}

// routesOfAPI returns the routes of the OpenAPI document, as patterns of a ServeMux.
func routesOfAPI(t *testing.T) (routes []string) {
	var doc struct {
		Paths map[string]map[string]struct{}
	}
	text, err := os.ReadFile("../../docs/openapi.json")
	if err == nil {
		err = json.Unmarshal(text, &doc)
	}
	if err != nil {
		t.Fatal(err)
	}
	for path, methods := range doc.Paths {
		for method := range methods {
			routes = append(routes, strings.ToUpper(method)+" "+path)
		}
	}
	slices.Sort(routes)
	return routes
}

// onlyClient imports api/client and refuses all else. That is enough to tell whose method a name is, and
// needs no compiler.
type onlyClient struct{ *types.Package }

func (o onlyClient) Import(path string) (*types.Package, error) {
	if o.Package == nil || path != o.Path() {
		return nil, errors.ErrUnsupported
	}
	return o.Package, nil
}

// clientMethodsOfPages returns the names of the methods of client.Client that this package uses.
func clientMethodsOfPages(t *testing.T) []string {
	fset := token.NewFileSet()
	check := func(path, dir string, imports onlyClient, info *types.Info) *types.Package {
		names, _ := filepath.Glob(dir + "/*.go")
		var files []*ast.File
		for _, name := range slices.DeleteFunc(names, func(n string) bool { return strings.HasSuffix(n, "_test.go") }) {
			f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		conf := types.Config{Importer: imports, IgnoreFuncBodies: info == nil, Error: func(error) {}}
		pkg, _ := conf.Check(path, fset, files, info) // its errors are of the imports that were refused
		return pkg
	}
	calls := check("vcn/api/client", "../../api/client", onlyClient{}, nil)
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	check("vcn/daemon/webui", ".", onlyClient{calls}, info)
	check("vcn/api/copies", "../../api/copies", onlyClient{calls}, info)
	methods := map[string]bool{}
	for _, used := range info.Uses {
		if f, ok := used.(*types.Func); ok && strings.HasPrefix(f.FullName(), "(*vcn/api/client.Client).") {
			methods[f.Name()] = true
		}
	}
	return slices.Sorted(maps.Keys(methods))
}

// refusingAPI keeps each request, and refuses it so that the client gives up.
type refusingAPI struct{ asked []*http.Request }

func (a *refusingAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	a.asked = append(a.asked, r)
	w := httptest.NewRecorder()
	w.WriteHeader(http.StatusUnprocessableEntity)
	return w.Result(), nil
}

// requestsOf calls a method of the client, and returns what it requests. Some methods choose their route by
// whether a name is given, so it is called without names and with them.
func requestsOf(t *testing.T, method string) []*http.Request {
	var to refusingAPI
	c, err := client.New(client.Config{Hosts: []string{"vcnd:1"}, Transport: &to})
	if err != nil {
		t.Fatal(err)
	}
	call := reflect.ValueOf(c).MethodByName(method)
	for _, name := range []string{"", "name"} {
		var args []reflect.Value
		for kind := range call.Type().Ins() {
			arg := reflect.New(kind).Elem()
			if kind == reflect.TypeFor[context.Context]() {
				arg.Set(reflect.ValueOf(t.Context()))
			}
			setStrings(arg, name)
			args = append(args, arg)
		}
		if call.Type().IsVariadic() {
			args = args[:len(args)-1]
		}
		call.Call(args)
	}
	return to.asked
}

// setStrings sets a string, or the strings in a struct.
func setStrings(v reflect.Value, text string) {
	switch {
	case v.Kind() == reflect.String && v.CanSet():
		v.SetString(text)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			setStrings(v.Field(i), text)
		}
	}
}
