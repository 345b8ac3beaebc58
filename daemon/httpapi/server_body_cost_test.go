package httpapi_test

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"flag"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/test/allocs"
	"vcn/test/seed"
)

var bodyRounds = flag.Int("body-rounds", 1, "how many times the test of hostile bodies visits each route")

// allowedBytes returns how much a request with a body of this size may allocate, from the listener to the answer.
// The factor is that of the YAML library, whose nodes take 160 bytes and can be written in one.
func allowedBytes(body int) int { return min(2<<20+256*body, 64<<20) }

// sendHostile sends a body to the leader, and fails the test if that costs too much or breaks the server.
func (s *site) sendHostile(what, token, method, path, body string, allowed int) answer {
	s.t.Helper()
	var a answer
	cost := allocs.Bytes(func() { a = s.ask(controltest.HostID(0), s.tokens[token], method, path, body) })
	if a.status < http.StatusBadRequest { // a list of short names may get a long code for each
		allowed += 16 * len(a.body)
	}
	if strings.Contains(body, "*a") { // a few copies of the text that aliases expand to, which is within the limit
		allowed += 4 * httpapi.BodyBytesMax
	}
	if cost > allowed || a.status == http.StatusInternalServerError {
		s.t.Errorf("%s %s with %s: %d bytes allocate %d, want at most %d; status %d: %.200s", method, path, what, len(body), cost, allowed, a.status, a.body)
	}
	return a
}

func newAuditedSite(t *testing.T) *site {
	s := newSite(t)
	s.hosts[controltest.HostID(0)].server.SetAudit(s.rig.Trail())
	return s
}

// Under the race detector sync.Pool drops items at random, so the allocations would not be those of the product.
func TestHostileBodiesCostInProportionToTheirSize_NoRace(t *testing.T) {
	random, d, s := seed.Rand(t), openapi(t), newAuditedSite(t)
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		method, pattern, _ := strings.Cut(route, " ")
		op, isOperation := d.Paths[pattern][strings.ToLower(method)]
		if !isOperation {
			continue
		}
		c := calls[route][0]
		fillIn := func(text string) string { return s.own.byID.fill(strings.ReplaceAll(text, "{mine}", "{project}")) }
		g := generator{document: d, random: random, valid: fillIn(c.body)}
		if g.valid == "{join}" {
			g.valid = string(must[[]byte](t)(json.Marshal(joinRequest(t, "new"))))
		}
		for range *bodyRounds {
			for _, b := range g.bodies(op) {
				s.sendHostile(b.what, c.by[0], method, fillIn(c.path), b.text, allowedBytes(len(b.text)))
			}
		}
		if s.trace() != s.asMade { // the next route needs its objects
			s = newAuditedSite(t)
		}
	}
}

func TestHostileUserDataCostsInProportionToItsSize(t *testing.T) {
	s, size := newAuditedSite(t), int(api.UserDataMax)-100
	for what, text := range map[string]string{
		"keys without values":    "a: {" + fill(size, "a,") + "}",
		"aliases of wrong lists": "a: &a [" + fill(size/2, "1,") + "]\n" + fill(size/2, "runcmd: *a\n"),
		"a long tag prefix":      "%TAG !a! " + fill(size/2, "x") + "\n---\na: [" + fill(size/2, "!a!b ,") + "]",
		"a tab after many lines": "a: [\n" + fill(size, "a,a,'\t',\n") + "]\t\nb: 1",
	} {
		data := must[[]byte](t)(json.Marshal("#cloud-config\n" + text))
		body := specOf("studio", `,"image":"studio-image","userData":`+string(data))
		s.sendHostile(what, "project", "POST", "/v1/reservations?dryRun=true", body, allowedBytes(len(body)))
		series := replace(body, []string{"slot"}, string(must[[]byte](t)(json.Marshal(weekly("drill", "studio").Slot))))
		s.sendHostile(what+" in a series", "project", "POST", "/v1/reservations?dryRun=true", series, allowedBytes(len(body)))
	}
}

// archiveOf packs files without the checks of rolls.Pack. A name that ends in a slash is a directory.
func archiveOf(t *testing.T, namesAndTexts ...string) string {
	var out bytes.Buffer
	z := must[*gzip.Writer](t)(gzip.NewWriterLevel(&out, gzip.BestSpeed))
	w := tar.NewWriter(z)
	for file := range slices.Chunk(namesAndTexts, 2) {
		if err := w.WriteHeader(&tar.Header{Name: file[0], Size: int64(len(file[1]))}); err != nil {
			t.Fatal(err)
		}
		must[int](t)(w.Write([]byte(file[1])))
	}
	if err := cmp.Or(w.Close(), z.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// An archive is compressed, so its cost is bounded by the limits of a roll and not by its own size.
func TestHostileRollsAreRefusedCheaply(t *testing.T) {
	const head, size = "name: r\nversion: \"1\"\ndescription: d\n", 60_000
	seeds := func(n int) string {
		return head + "apply: {worker: {seed: [" + strings.Repeat("{path: /a, source: f},", n) + "]}}"
	}
	s := newAuditedSite(t)
	for what, files := range map[string][]string{
		"aliases of a long text":  {"roll.yaml", head + "requires: [&a " + fill(size/8, "x") + fill(size/8, ",*a") + "]"},
		"a long tag prefix":       {"roll.yaml", "%TAG !a! " + fill(size/2, "x") + "\n---\nrequires: [" + fill(size/2, "!a!b ,") + "]"},
		"a long key":              {"roll.yaml", head + "apply: {? " + fill(size/2, "x") + " : {packages: [" + fill(size/2, "a,") + "]}}"},
		"a late syntax error":     {"roll.yaml", head + "requires: [" + fill(size, "a,a,a,\n") + "}"},
		"many faults":             {"roll.yaml", head + "apply: {worker: {seed: [" + fill(size, "{},") + "]}}"},
		"many missing files":      {"roll.yaml", head + "apply: {worker: {scripts: [" + fill(size, "a,") + "]}}", fill(50_000, "B"), ""},
		"one file many times":     {"roll.yaml", seeds(200), "f", fill(1<<20, "x")},
		"one template many times": {"roll.yaml", seeds(20), "f", fill(100_000, "{{1}}")},
		"many directories":        slices.Repeat([]string{fill(500_000, "d") + "/", ""}, 60),
	} {
		if a := s.sendHostile(what, "project", "POST", api.PathRolls, archiveOf(t, files...), allowedBytes(1<<20)); a.status != http.StatusUnprocessableEntity {
			t.Errorf("%s: status %d, want 422", what, a.status)
		}
	}
}
