package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestRefusalsAreShortHoweverLongTheRequest_NoRace(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(later("lab", "studio", 1, 48*time.Hour, "4h"))
	long := strings.Repeat("k", 900_000)
	var unknown []string
	for i := range 60 {
		unknown = append(unknown, fmt.Sprintf(`"u%d":1`, i))
	}
	one := api.PathReservations + "/lab"
	for name, c := range map[string][3]string{
		"no YAML":                  {"POST", api.PathReservations, "{" + strings.Repeat("a,", 500_000)},
		"the same key many times":  {"POST", api.PathReservations, "{" + strings.Repeat("a: 1,", 200_000) + "}"},
		"a long name":              {"PATCH", one, `{"name":"` + long + `"}`},
		"a long field's name":      {"PATCH", one, `{"shapes":{"` + long + `":{` + strings.Join(unknown, ",") + `}}}`},
		"a long number in quotes":  {"PATCH", one, `{"workers":{"compute":"` + strings.Repeat("0", 900_000) + `"}}`},
		"a long time without zone": {"POST", api.PathReservations, good(`"start":"asap"`, `"start":"2030-01-01T00:00:00.`+strings.Repeat("0", 900_000)+`"`)},
		"many wrong exceptions":    {"POST", api.PathReservations, good(`"start":"asap"`, `"start":"asap","except":["x"`+strings.Repeat(`,"x"`, 200_000)+`]`)},
		"a long parameter":         {"GET", api.PathReservations + "?state=" + long, ""},
		"many unknown parameters":  {"GET", api.PathReservations + "?" + strings.Join(strings.Split(strings.Join(unknown, "&"), `"`), ""), ""},
	} {
		a := w.op(c[0], c[1], c[2])
		if p := a.problem(t); p.Status != 422 || len(a.body) > 20_000 {
			t.Errorf("%s: status %d, %d bytes: %.300s", name, p.Status, len(a.body), a.body)
		}
	}
}

func TestPrivateKeyIsNotRepeatedWhereverItStands(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	const begin, secret = "-----BEGIN OPENSSH PRIVATE KEY----- ", "c2VjcmV0"
	key := `"` + begin + secret + `"`
	for _, body := range []string{
		good(`["`+controltest.Key+`"]`, key), good(`"`+controltest.Key+`"`, key), good(`"name":"lab"`, `"name":`+key),
		good(`["slurm"]`, key), good(`{"start":"asap","for":"8h"}`, key), good(`"count":2`, `"count":`+key),
		good(`["`+controltest.Key+`"]`, `{"a":`+key+`}`), `{"users":` + key + `}`,
	} {
		if a := w.op("POST", api.PathReservations, body); a.problem(t).Status != 422 || strings.Contains(string(a.body), secret) {
			t.Errorf("%s\nis answered with %s", body, a.body)
		}
	}
}
