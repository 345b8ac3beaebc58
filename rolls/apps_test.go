package rolls

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestWrongApplicationIsRefusedWithItsField(t *testing.T) {
	for entries, want := range map[string]string{
		"{name: Web, title: Open, port: 80}":                               `apps[0].name: "Web"`,
		"{name: a, title: Open, port: 80}, {name: a, title: B, port: 81}":  `apps[1].name: "a": want each application once`,
		"{name: a, port: 80}":                                              `apps[0].title: want the text of its button`,
		`{name: a, title: Open, port: 80, description: "a\nb"}`:            `apps[0].description`,
		"{name: a, title: Open}":                                           `apps[0].port: "0": want a port of the frontend, 1-65535, or a socket`,
		"{name: a, title: Open, port: 70000}":                              `apps[0].port: "70000"`,
		"{name: a, title: Open, port: 80, socket: /run/a}":                 `apps[0].socket: "/run/a": want nothing, because it has a port`,
		"{name: a, title: Open, socket: a.sock}":                           `apps[0].socket: "a.sock": want the absolute path`,
		"{name: a, title: Open, port: 80, path: 'http://localhost/start'}": `apps[0].path: "http://localhost/start": want the path of its first page`,
		"{name: a, title: Open, port: 80, path: //example.org}":            `apps[0].path: "//example.org"`,
		"{name: a, title: Open, port: 80, path: /a, login: link}":          `apps[0].path: "/a": want nothing, because login prints`,
		"{name: a, title: Open, port: 80, login: ' '}":                     `apps[0].login: " ": want a shell command`,
		"{name: a, title: Open, port: 80, who: owner}":                     `apps[0].who: "owner": want everybody or admins (line 1)`,
		"{name: a, title: Open, port: 80, start: serve}":                   `apps[0].start: "serve": want nothing, because it has a port`,
		"{name: a, title: Open, start: ' '}":                               `apps[0].start: " ": want a shell command`,
		"{name: a, title: Open, prot: 80}":                                 `did you mean "port"?`,
	} {
		if _, err := Load(dir("apps: ["+entries+"]\n"+minimal, nil), "r"); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s:\ngot  %v\nwant %s", entries, err, want)
		}
	}
}

func TestApplicationsAreThoseOfTheVersionsThatAClusterHas(t *testing.T) {
	builtin, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	own := mustLoad(t, "apps: [{name: grades, title: Open grades, socket: /run/grades.sock, who: admins}]\n"+minimal, nil)
	c := builtin.With(own)
	var names []string
	for _, a := range c.Apps(mustResolve(t, c, ApplianceFrontend, "jupyter", "ganglia@1.0", "prometheus", own.Name).Names()) {
		names = append(names, a.Name)
	}
	slices.Sort(names)
	if want := []string{"grades", "jupyter", "jupyter-job", "prometheus"}; !slices.Equal(names, want) {
		t.Errorf("got %v, want %v", names, want)
	}
	own.Apps[0].Name = "jupyter"
	if _, err := c.Resolve([]string{"jupyter", own.Name}, ApplianceFrontend); !errors.Is(err, ErrClash) {
		t.Errorf("two applications of one name: %v", err)
	}
}

// Built-in applications have no guard before them, so any account can send them any header.
func TestNoBuiltinApplicationReadsTheAccountsHeader(t *testing.T) {
	builtin, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	header := regexp.MustCompile(`(?i)x.vcn.account`)
	for _, r := range builtin.Rolls() {
		for _, a := range r.Apps {
			if a.Who == WhoAdmins || slices.ContainsFunc(slices.Collect(maps.Values(r.Files)), header.Match) {
				t.Errorf("%s of %s needs the guard: see addedApps", a.Name, r.ID())
			}
		}
	}
}
