package httpapi_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/internal/caller"
	"vcn/rolls"
)

// newWorldWith returns a world of one host, whose server has further settings.
func newWorldWith(t *testing.T, configure func(*httpapi.Config)) *world {
	w := newWorld(t, controltest.Options{}, 0)
	w.configure = configure
	w.add(controltest.HostID(0), w.rig, true)
	return w
}

func TestABlueprintIsLeftOutWhileItsRollIsUnknown(t *testing.T) {
	w := newWorldWith(t, func(c *httpapi.Config) {
		for _, roll := range []string{"slurm", "slrum", "studio-render"} {
			text := "name: x\nslot: {start: asap, for: 2h}\nworkers: [{count: 1}]\nrolls: [" + roll + "]\n"
			c.Catalogue = append(c.Catalogue, api.CatalogueEntry{Name: "with-" + roll, Text: text})
		}
	})
	check := func(offered []string, leftOut ...string) {
		t.Helper()
		var names []string
		for _, e := range decode[api.List[api.CatalogueEntry]](t, w.op("GET", api.PathCatalogue, nil), http.StatusOK).Items {
			names = append(names, e.Name)
		}
		if !slices.Equal(names, offered) {
			t.Errorf("the catalogue has %v, want %v", names, offered)
		}
		findings := slices.DeleteFunc(decode[api.List[api.Finding]](t, w.op("GET", api.PathDoctor, nil), http.StatusOK).Items,
			func(f api.Finding) bool { return !strings.Contains(f.Problem, "blueprint") })
		if !slices.EqualFunc(findings, leftOut, func(f api.Finding, want string) bool { return strings.Contains(f.Problem, want) }) {
			t.Errorf("the doctor finds %+v, want %q", findings, leftOut)
		}
	}
	const misspelt = `with-slrum of catalogue.add is left out: unknown roll "slrum"; did you mean "slurm"?`
	check([]string{"with-slurm"}, misspelt, `unknown roll "studio-render"`)

	archive := must[[]byte](t)(rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte("name: studio-render\nversion: \"1\"\ndescription: for tests\napply: {\"*\": {packages: [hello]}}\n")}}, "."))
	member := caller.Caller{Name: "ann", Project: "studio", Grants: []caller.Grant{{Role: caller.Member, Project: "studio"}}}
	must[api.Roll](t)(w.rig.Control.AddRoll(t.Context(), member, archive)) // one project is enough
	check([]string{"with-slurm", "with-studio-render"}, misspelt)
}

func TestTheRollCondaGetsAWarningAtASiteWithoutConda(t *testing.T) {
	for _, c := range []struct {
		roll               string
		lacksConda, warned bool
	}{{"conda", true, true}, {"conda", false, false}, {"slurm", true, false}} {
		w := newWorldWith(t, func(cfg *httpapi.Config) { cfg.LacksConda = c.lacksConda })
		spec := controltest.Spec("lab", 1)
		spec.Rolls = []string{c.roll}
		plan := decode[api.Plan](t, w.op("POST", api.PathReservations+"?dryRun=true", spec), http.StatusOK)
		booked := w.op("POST", api.PathReservations, spec)
		decode[api.Reservation](t, booked, http.StatusCreated)
		for _, warning := range []string{plan.Warning, booked.header.Get(api.HeaderWarning)} {
			if strings.Contains(warning, "offers no conda") != c.warned {
				t.Errorf("%+v: the warning is %q", c, warning)
			}
		}
	}
}
