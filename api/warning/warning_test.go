package warning

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

var at = time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)

func format(medium wording.Medium, text api.Text) string {
	return wording.Reader{Medium: medium, Zone: time.FixedZone("CET", 3600), Now: at.AddDate(0, 0, -1)}.Format(text)
}

func codeIn(text api.Text) string {
	var code []string
	for _, p := range text {
		if p.Kind == api.PartCode {
			code = append(code, p.Value)
		}
	}
	return strings.Join(code, " | ")
}

func TestEachKindIsWordedForEachReader(t *testing.T) {
	small := api.Spec{Frontend: api.NodeShape{CPUs: 1, Memory: 512 * api.MiB},
		Workers: []api.WorkerGroup{{Name: "compute", Count: 40, NodeShape: api.NodeShape{CPUs: 64, Disk: 4 * api.GiB}}}}
	low := api.Finding{Host: "h1"}.WithProblem("only %s are left", 3*api.GiB).WithRemedy("run %s", api.Verbatim("vcnctl volume move"))
	missing := kindsInSource(t)
	for _, c := range []struct {
		warning api.Warning
		// A piece of the message for each reader. An empty web is as cli, and an empty mail as web.
		cli, web, mail string
		code           string
	}{
		{warning: Finding(low), cli: "h1: only 3GiB are left; run vcnctl", web: "h1: only 3 GiB are left; run vcnctl", code: "vcnctl volume move"},
		{warning: Summary("backups are missing"), cli: "backups are missing; vcnctl doctor tells", code: "vcnctl doctor"},
		{warning: Reported("it ends at 2027-03-01T09:00:00Z"), cli: "at 2027-03-01T10:00:00+01:00", web: "at Mon 1 Mar 10:00", mail: "at Mon 1 Mar 2027 10:00 CET"},
		{warning: DeviceFault(api.HostDevice{Pool: "a100", Address: "0000:01:00.0", Fault: "no driver"}), cli: "a100 0000:01:00.0 is out of service: no driver", code: "vcnd devices"},
		{warning: OfHost("h1", DisksLow(2560*api.MiB, api.TiB)), cli: "h1: 2560MiB of 1TiB for local disks", web: "h1: 2.5 GiB of 1 TiB for local disks"},
		{warning: VolumesLow(api.GiB, api.TiB), cli: "1GiB of 1TiB for volumes", web: "1 GiB of 1 TiB for volumes"},
		{warning: HostsLost("3 hosts vanished; vcnctl host cordon HOST helps"), cli: "3 hosts vanished", code: "vcnctl host cordon HOST"},
		{warning: PoolOverbooked("9 clusters are booked; vcnctl pool add gives more"), cli: "9 clusters are booked", code: "vcnctl pool add"},
		{warning: PoolLow(5, 4000, "VLANs"), cli: "5 of 4000 VLANs", web: "5 of 4,000 VLANs", code: "vcnctl pool add"},
		{warning: UpgradeUnfinished([]string{"h1", "h2"}), cli: "runs on h1, h2;", code: "vcnctl upgrade"},
		{warning: MixedVersions([]string{"0.6 on h1", "0.7 on h2"}), cli: "0.6 on h1; 0.7 on h2.", code: "vcnctl upgrade"},
		{warning: RebootSkips("h1", "dead"), cli: "h1 is dead, and is left out"},
		{warning: RebootOfVoter("h1", 1), cli: "only 1 voter: nothing can be booked or changed while h1 reboots"},
		{warning: RebootBehindJobs("h1", at), cli: "until 2027-03-01T10:00:00+01:00;", web: "until Mon 1 Mar 10:00;", mail: "until Mon 1 Mar 2027 10:00 CET;"},
		{warning: RebootShortNotice(0), cli: "get no notice"},
		{warning: RebootShortNotice(3 * time.Minute), cli: "only 3m before"},
		{warning: RebootBehindCeph("h1", "osd.1 is needed"), cli: "h1 waits for Ceph"},
		{warning: CephNotAsked("no right"), cli: "no right"},
		{warning: Rules([]string{"192.0.2.1:53"})[0], cli: "allows only TCP"},
		{warning: ShareMissing("apps"), cli: "the share apps"},
		{warning: LimitWithoutDevices("a100"), cli: "a100, so its limit"},
		{warning: PriceWithoutDevices("a100"), cli: "a100, so its price"},
		{warning: RecordsNearlyFull(api.RecordsUse{Bytes: 900 << 10, BytesMax: 1 << 20}), cli: "900KiB of 1MiB", web: "900 KiB of 1 MiB"},
		{warning: UnknownCurrency("EUX"), cli: "no currency EUX"},
		{warning: UserData("line 2 has 5GiB and 100%"), cli: "line 2 has 5GiB and 100%"},
		{warning: StoreMaintenance("h1", "until 2027-03-01T09:00:00Z"), cli: "until 2027-03-01T10:00:00+01:00:", web: "until Mon 1 Mar 10:00:", mail: "2027 10:00 CET:"},
		{warning: SmallSizes(small), cli: "with 2560 cores", web: "with 2,560 cores"},
		{warning: Accounts("the account ann is named ann2 here"), cli: "ann is named ann2"},
		{warning: Shutdown("off from 2027-03-01T09:00:00Z"), cli: "from 2027-03-01T10:00:00+01:00", web: "from Mon 1 Mar 10:00", mail: "from Mon 1 Mar 2027 10:00 CET"},
		{warning: NoConda(), cli: "offers no conda", code: "nodes.conda"},
		{warning: DataLost(api.Textf("home is lost: %s", api.Verbatim("vcnctl release lab"))), cli: "because home is lost", code: "vcnctl release lab"},
		{warning: UpdatesComing(14*24*time.Hour, 24*time.Hour), cli: "within 14d"},
		{warning: UpdatesMissing("lab", "frontend"), cli: "missing on frontend", code: "vcnctl node reinstall lab NODE"},
	} {
		delete(missing, c.warning.Kind)
		text, web := c.warning.Text(), cmp.Or(c.web, c.cli)
		for medium, want := range map[wording.Medium]string{wording.CommandLine: c.cli, wording.WebUI: web, wording.Mail: cmp.Or(c.mail, web)} {
			if got := format(medium, text); !strings.Contains(got, want) || strings.Contains(got, "%!") {
				t.Errorf("%s for medium %d: %q lacks %q", c.warning.Kind, medium, got, want)
			}
		}
		if codeIn(text) != c.code || text.String() != c.warning.Message {
			t.Errorf("%s: the parts of %q are %q; want the code %q", c.warning.Kind, c.warning.Message, []api.Part(text), c.code)
		}
	}
	for kind := range missing {
		t.Errorf("the table lacks the kind %s", kind)
	}
}

// kindsInSource returns the kinds with which the package calls newf.
func kindsInSource(t *testing.T) map[string]bool {
	kinds := map[string]bool{}
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(f) {
			if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "newf" {
				if kind, err := strconv.Unquote(types.ExprString(call.Args[0])); err == nil {
					kinds[kind] = true
				}
			}
		}
	}
	if len(kinds) < 30 {
		t.Fatalf("found only %d kinds: the search is broken", len(kinds))
	}
	return kinds
}

func TestAnAnswerOfThePreviousReleaseHasOnlyStrings(t *testing.T) {
	var list api.WarningList
	list.Warn(PoolLow(5, 4000, "VLANs"))
	if all := list.AllWarnings(); len(all) != 1 || all[0].Kind != "pool_low" || list.Warnings[0] != all[0].Message {
		t.Errorf("the list is %+v", list)
	}
	list.WarningDetails = nil
	if all := list.AllWarnings(); len(all) != 1 || format(wording.WebUI, all[0].Text()) != list.Warnings[0] {
		t.Errorf("without details it has %+v", all)
	}
}

func TestStatusLinesKeepTheirWordsAndGetTheirCommandsAsCode(t *testing.T) {
	lost := api.Textf("host h1 is gone. To start empty: %s.", api.Verbatim("vcnctl volume restore lab.homes --empty"))
	r := api.Reservation{Name: "lab", Nodes: []api.Node{{Name: "frontend"}, {Name: "compute-1"}, {Name: "compute-10"}}, Data: []api.ClusterData{{}, {LostParts: lost}}}
	for line, want := range map[string]string{
		"the homes are lost: " + lost.String() + "; compute-1 is lost":                                            "vcnctl volume restore lab.homes --empty",
		"See why: vcnctl node console lab compute-10":                                                             "vcnctl node console lab compute-10",
		"Purge one (vcnctl volume list --deleted), or: vcnctl node reinstall lab compute-1 --allow-data-loss lab": "vcnctl volume list --deleted | vcnctl node reinstall lab compute-1 --allow-data-loss lab",
		"or ask again with --allow-data-loss lab":                                                                 "--allow-data-loss lab",
		"ann has written: vcnctl release other":                                                                   "",
	} {
		if text := StatusLine(r, line); text.String() != line || codeIn(text) != want {
			t.Errorf("%q has the parts %q", line, []api.Part(text))
		}
	}
}
