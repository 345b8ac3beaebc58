package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

func TestUsageIsATableJSONOrAFile(t *testing.T) {
	h := newRealHost(t)
	h.Apply(fsm.ProjectSet{Project: model.Project{Name: "physics"}})
	h.FillUsage([]string{"physics", "studio"}, 6)
	old := time.Now().UTC().AddDate(0, -6, 0).Format("2006-01")
	for args, c := range map[string]struct {
		code           int
		stdout, stderr string
	}{
		"":                                  {0, `(?s)^Booked and used hours from .*\nPROJECT +CORES +USED +REFUNDED +NODES +USED +MEMORY +USED +DISKS +USED\n.*physics( +\d+\.\d){9}\n.*total +\d`, `^$`},
		"--by person --project studio":      {0, `\nPerson 20 +\d`, `^$`},
		"--by cluster --from " + old:        {0, `\nstudio +data \(volume\) +d0+1 `, `has sums of months, without days and clusters`},
		"--until 2001-02":                   {0, `^Nothing was booked from 2001-02-01 to 2001-02-28 \(UTC\)`, `^$`},
		"-o json":                           {0, `"charged": \{\n +"nodeSeconds": [1-9]`, `^$`},
		"--format csv":                      {0, `^\x{FEFF}from,until,project,.*\n[-0-9]+,[-0-9]+,(physics|studio),`, `^$`},
		"--format focus":                    {0, `(?s)^\x{FEFF}BillingAccountId,.*,standing,cluster,`, `^$`},
		"--format xlsx":                     {2, `^$`, `--format: "xlsx": want csv or focus`},
		"--format csv -o yaml":              {2, ``, ``},
		"--by host --from 1.11.":            {2, `^$`, `(?s)--from: "1.11.": want a day such as.*--by: "host": want project, person`},
		"--from 2026-12 --until 2026-11-30": {2, `^$`, `--from: "2026-12": want a day up to 2026-11-30`},
	} {
		code, stdout, stderr := h.vcnctl(t.Context(), strings.Fields("usage "+args)...)
		if code != c.code || !regexp.MustCompile(c.stdout).MatchString(stdout) || !regexp.MustCompile(c.stderr).MatchString(stderr) {
			t.Errorf("usage %s exits with %d:\n%.1500s\n%s\nwant %+v", args, code, stdout, stderr, c)
		}
	}
}
