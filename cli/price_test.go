package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestPricesAreSetPlannedAndTakenBack(t *testing.T) {
	h := newRealHost(t)
	day := time.Now().AddDate(1, 0, 0).Format(time.DateOnly)
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"list", 0, `No prices`},
		{"set cores=1", 2, `a currency for the first prices`},
		{"set cores=1 --currency euro", 2, `"euro": want three letters`},
		{"set cores=-1 memory=1e3 gpu=1", 2, `(?s)"-1".*"gpu": want one of.*"1e3"`},
		{"set cores=1,500", 2, `1.500 or 1500`},
		{"set cores=1 cores=2", 2, `once for each`},
		{"set cores=1 --from=", 2, `a day such as`},
		{"set cores=0,020,memory=.5 --currency eur", 0, `EUR +cores=0.02 memory=0.5\n`},
		{"set cores=1 --from 2020-01-01", 2, `past hours keep their price`},
		{"set cores=1 --from 3020-01-01", 2, `a time before`},
		{"set cores=1 --currency USD", 2, `memory.*a price in USD`},
		{"set cores=1 --currency USD --from " + day, 2, `memory.*a price in USD`},
		{"set cores=100 --from " + day, 0, `cores=100 memory=0.5\n`},
		{"set memory=0 device:h100=2", 0, `(?s)cores=100 device:h100=2 memory=0\n.*no host has a pool of devices h100`},
		{"remove " + day, 0, `cores=0.02 device:h100=2 memory=0\n[^=]*$`},
		{"remove " + day, 2, `still to come`},
		{"list -o json", 0, `"cores": "0.02"`},
	} {
		code, stdout, stderr := h.vcnctl(t.Context(), strings.Fields("price "+c.args)...)
		if code != c.code || !regexp.MustCompile(c.says).MatchString(stdout+stderr) {
			t.Errorf("price %s exits with %d:\n%s%s\nwant %+v", c.args, code, stdout, stderr, c)
		}
	}
}
