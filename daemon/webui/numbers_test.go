package webui

import (
	"html/template"
	"strings"
	"testing"

	"vcn/api"
)

func TestNumbersHaveOneFormat(t *testing.T) {
	limit := int64(8)
	data := struct {
		Limit       *int64
		Cores, None *int
		Even, Odd   *api.Quantity
		Bill, Cents api.Money
	}{&limit, new(2560), nil, new(5632 * api.MiB), new(5633 * api.MiB), api.Money{"USD": "-1234567.891", "EUR": "999.999"}, api.Money{"EUR": "0.0012345"}}
	for text, want := range map[string]string{
		`{{number 12780.0}} {{number 20000}} {{number -1234567}}`: "12,780 20,000 -1,234,567",
		`{{number 3.46}} {{number 3.0}} {{number -0.04}}`:         "3.5 3 0",
		`{{number 99.96}} {{number 100.4}} {{number 999.5}}`:      "100 100 1,000",
		`{{hours 5400}} {{hours 46008000}}`:                       "1.5 12,780",
		`{{plural 1 "core"}}, {{plural 2560 "core"}}`:             "1 core, 2,560 cores",
		`{{limit .Cores}}, {{limit .None}}`:                       "2,560, unlimited",
		`{{limit .Even}}, {{limit .Odd}}`:                         "5.5 GiB, 5633MiB",
		`{{percent 77.6}}, {{percent 0}}`:                         "78 %, 0 %",
		`{{money .Bill}}; {{money .Cents}}; {{money nil}}`:        "1,000.00 EUR &#43; -1,234,567.89 USD; 0.0012345 EUR; ",
		`{{bar 4 .Limit}}`:                                        `<progress max="8" value="4" aria-hidden="true"></progress>`,
		`{{bar 9.5 8}}`:                                           `<progress max="8" value="8" class="tight" aria-hidden="true"></progress>`,
		`{{bar 0 0}}`:                                             `<progress max="1" value="1" class="tight" aria-hidden="true"></progress>`,
	} {
		var got strings.Builder
		err := template.Must(template.New("").Funcs(functions).Parse(text)).Execute(&got, data)
		if err != nil || got.String() != want {
			t.Errorf("%s gives %q, %v; want %q", text, got.String(), err, want)
		}
	}
}

func TestOnlyCodeInAMessageIsMarkedUp(t *testing.T) {
	text := api.Textf("ask %s%s, or run %s", "<b>ann</b>", api.Hint("vcnctl keep"), api.Verbatim("vcnctl show %s", "<i>"))
	const want = `Ask &lt;b&gt;ann&lt;/b&gt;, or run <code class="typed">vcnctl show &lt;i&gt;</code>`
	if got := (view{}).Show(sentenceOf(text)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
