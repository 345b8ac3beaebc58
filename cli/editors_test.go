package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm"
)

const (
	reserveLater  = "reserve mine --workers 2 --start 2026-12-01T09:00Z --for 8h --key KEY"
	reserveCourse = "reserve course --start 2026-12-02T09:00 --zone UTC --for 2h --repeat FREQ=WEEKLY;COUNT=2 --key KEY"
)

// edit has flags that set something, the fields that they change, and flags that take it back.
type edit struct{ set, fields, unset string }

const final = "" // nothing takes the edit back

var limitEdits = []edit{
	{"--cores 64", "cores", "--cores unlimited"}, {"--clusters 4", "clusters", "--clusters unlimited"},
	{"--memory 80GB", "memory", "--memory unlimited"}, {"--storage 1.5t", "storage", "--storage unlimited"},
	{"--devices a=1 --devices b=0", "devices", "--devices unlimited"}, {"--budget 5000hours/month", "budgets", "--budget unlimited"},
	{"--longest 2days", "longest", "--longest unlimited"}, {"--ahead 1year", "ahead", "--ahead unlimited"},
	{"--period p --from 2031-03-01 --until 2031-04-01T08:00Z --cores 8", "periods", "--remove-period p"},
}

var dateEdits = []edit{
	{"--title T", "title", "--title="}, {"--extend 1hour", "end", "--shorten 1h"}, {"--workers 3", "count", "--workers 2"}, {"--up-to 5", "upTo", "--up-to 0"},
	{"--cpus 2", "0.cpus", "--shape compute:cpus=1"}, {"--memory 1GB", "0.memory", "--memory 512m"}, {"--disk 9GB", "0.disk", "--disk 4GB"},
	{"--limits iops=500", "0.limits.iops", "--limits iops=0"}, {"--limits netRate=1GB/s", "0.limits.netRate", "--shape compute:netRate=unlimited"},
	{"--frontend-cpus 2", "frontend.cpus", "--frontend-cpus 1"}, {"--frontend-memory 1GB", "frontend.memory", "--frontend-memory 512m"},
	{"--frontend-disk 9GB", "frontend.disk", "--frontend-disk 4GB"}, {"--frontend-limits iops=500", "frontend.limits", "--frontend-limits=unlimited"},
	{"--rolls slurm,openmpi", "rolls", "--rolls slurm"}, {"--packages gfortran", "packages", "--packages="}, {"--expose 443", "expose", "--expose="},
	{"--keep-paths /opt", "keepPaths", "--keep-paths="},
	{"--reach none", "reach", "--reach=project"}, {"--reach-from 192.0.2.0/24", "reachFrom", "--reach-from=project"},
	{"--home 8GB", "home", "--home 0"}, {"--home-quota 1GB", "homeQuota", "--home-quota 0"},
	{"--home-snapshots 1day", "homeSnapshots", "--home-snapshots never"}, {"--home-snapshots-keep 9", "homeSnapshots.keep", "--home-snapshots-keep 7"},
	{"--home-backups 1day", "homeBackups", "--home-backups never"}, {"--home-backups-keep 9", "homeBackups.keep", "--home-backups-keep 7"},
	{"--grace 5min", "grace", "--grace 0"}, {"--warn 2hours", "warn", "--warn="}, {"--at-end park", "action|parkFor", "--at-end release"}, {"--park-for 2days", "parkFor", "--park-for="},
	{"--webhook https://example.org/hook", "webhook", "--webhook="}, {"--mail a@example.org", "mail", "--mail="},
	{"--add-volume data:/data", "volumes", "--remove-volume data"}, {"--add-group big", "workers.1", "--workers big=0"},
}

// editors are the commands that change settings of an object. Each of their flags is in an edit, or in how.
var editors = []struct {
	command, object string
	show, settings  string // the command that shows the object, and a pattern of its fields that are set
	how             string // flags that set nothing
	edits           []edit
}{
	{"project change", "studio", "project show studio", `^\.(quota|budgets|description|members|reach|shares|siteBackups|weight)`, "", append([]edit{{"--description D", "description", "--description="},
		{"--reach none", "reach", "--reach all"}, {"--reach-from 192.0.2.0/24", "reachFrom", "--reach-from all"}, {"--shares a,b", "shares", "--shares none"},
		{"--site-backups off", "siteBackups", "--site-backups on"}, {"--weight 3", "weight", "--weight 1"}}, limitEdits...)},
	{"project default", "", "project default", "", "", append([]edit{
		{"--reach none", "reach", "--reach all"}, {"--reach-from none", "reachFrom", "--reach-from all"}}, limitEdits...)},
	{"policy set", "", "policy show", "", "", []edit{
		{"--hold-max 0", "holdMax", "--hold-max 1h"}, {"--holds-max 0", "holdsMax", "--holds-max 10"}, {"--park-max 2weeks", "parkMax", "--park-max 90d"},
		{"--park-bytes 1TB", "parkBytes", "--park-bytes 0"}, {"--series-max 5", "seriesMax", "--series-max 100"}, {"--wait-max 0", "waitMax", "--wait-max 20"},
		{"--records-max 128MiB", "recordsMax", "--records-max 32MiB"},
		{"--data-bytes 1TB", "dataBytes", "--data-bytes 0"}, {"--fresh-images 1week", "freshImages", "--fresh-images 0"}, {"--os debian-13", "os", "--os debian-12"},
		{"--limits iops=500", "iops", "--limits=unlimited"}, {"--limits diskRate=1GB", "diskRate", "--limits diskRate=0"},
		{"--idle-after 1:30", "idleAfter", "--idle-after 0"}, {"--keep-deleted 3days", "keepDeleted", "--keep-deleted 0"},
		{"--placement pack", "placement", "--placement spread"}, {"--new-peers barred", "newPeers", "--new-peers allowed"}, {"--lapse-after 180d", "lapseAfter", "--lapse-after 0"},
		{"--lapse-of all", "lapseOf", "--lapse-of provider"},
		{"--backups 1d --backups-keep 3", "backups", "--backups never"}, {"--snapshots 1d --snapshots-keep 3", "snapshots", "--snapshots never"},
		{"--schedule-after 7d", "scheduleAfter", "--schedule-after 3d"},
		{"--extra-for 7d", "extraFor", "--extra-for 0"}, {"--keep-free 20%", "keepFree", "--keep-free 0"}, {"--patch-within 14d", "patchWithin", "--patch-within 0"}}},
	{"change", "mine", "show mine", specFields, "--zone --deadline --remove --dry-run --allow-data-loss --wait --no-wait --wait-timeout", append([]edit{
		{"--start 2026-12-01T10:00", "start|end", "--start 2026-12-01T09:00"}, {"--for 9h", "end", "--end 2026-12-01T18:00"}}, dateEdits...)},
	{"change", "mine", "list", `spec\.`, "", []edit{{"--keep-homes-as kept", "keepHomes", "--keep-homes-as="}}},
	{"change", "mine", "list", `spec\.`, "", []edit{{"--rename mine2", "name", final}}},
	{"series change", "course", "show course-20261209", specFields, "--from --dry-run --keep-homes-as", append([]edit{
		{"--start 10:00", "start|end", "--start 09:00"}, {"--for 3h", "end", "--for 2h"}, {"--end 12:30", "end", "--end 13:00"}}, dateEdits...)},
	{"member add", "ana --project studio", "member list --project studio", "", "--project --issuer", []edit{
		{"--role manager", "role|added", "--role member"}, {"--budget 5h/week", "budgets", "--budget unlimited"}}},
	{"profile set", "", "profile", "", "", []edit{{"--account ben", "account", "--account="}, {"--add-key KEY", "keys", "--key="}}},
	{"volume snapshot", "data", "volume show data", volumeFields, "--project --yes --wait --no-wait --for --expires", []edit{
		{"--every 1day --keep 30", "snapshots", "--every never"}, {"--every 12h", "every", "--every 1d"}, {"--keep 60", "keep", "--keep 30"}}},
	{"volume backup", "data", "volume show data", volumeFields, "--project --yes --wait --no-wait", []edit{{"--every 1day", "backups", "--every never"}, {"--keep 60", "keep", "--keep 7"}}},
	{"volume keep", "data", "volume show data", volumeFields, "--project", []edit{{"--for 30days", "expires", "--expires never"}}},
	{"volume resize", "data", "volume show data", volumeFields, "--project --wait --no-wait --wait-timeout", []edit{{"--size 2GB", "size", final}}},
}

const (
	specFields   = `^\.(start|end|spec\.([^s]|s[^l]).*)$` // spec.slot repeats start and end in other words
	volumeFields = `^\.(size|expires|(snapshots|backups)\.(every|keep))$`
)

// otherCommands have flags, but read, create, remove or do one thing. Some are short forms of change.
var otherCommands = strings.Split(`vcnctl, apply, approval approve, approval deny, audit, blueprint course, blueprint list,
	ca, ca retire, ca rotate, ca status, calendar, calendar feed,
	context add, cp, doctor, events, extend, grow, host check, host cordon, host drain, host forget, host install, host maintenance, host reboot, host uncordon,
	files collect, files copy, files download, files hand-out, files rename, host pprof, host peer allow, host peer bar, host peer only, job cancel, job list, job output, job start,
	image build, image import, image packages, image remove, image updates, inventory, key set, list, login, logout, member invitations, member invite, member leave, member list, member remove,
	node console, node reinstall, node restart, node start, node stop, open, package search, park, patch, person remove, pool add, pool remove, pool retire, pool set, price set,
	project apply, project create, project remove, project suspend, relay, release, reserve, resume, roll check, run, series access, series add, series cancel, series open, series restore, shrink, simulate,
	snapshot seal, snapshot show, ssh, ssh-config, token create, top, upgrade, usage, user add, user edit, user key, user links, user remove,
	storage check, volume adopt, volume backups, volume cancel, volume clone, volume create, volume delete, volume discard, volume erase, volume list, volume move,
	co-owner add, co-owner remove, hand-over, member orphans, volume co-owner add, volume co-owner remove,
	volume hand-over, volume open, volume restore, volume share, volume show, volume undelete, volume unshare, waste, when`, ",")

func TestEveryFlagOfAnEditorIsTried(t *testing.T) {
	tried := map[string]bool{}
	for _, e := range editors {
		for _, flag := range regexp.MustCompile(`--[a-z-]+`).FindAllString(fmt.Sprint(e.edits, " ", e.how), -1) {
			tried[e.command+" "+flag] = true
		}
	}
	for name := range allFlags() {
		command, flag, _ := strings.Cut(name, " --")
		if flag == "dry-run" && slices.Contains(singleChanges, command) {
			continue // it edits nothing; see TestDryRunsAgreeWithTheirCommands
		}
		if !tried[name] && !slices.ContainsFunc(otherCommands, func(c string) bool { return strings.TrimSpace(c) == command }) {
			t.Errorf("add %s to editors, or its command to otherCommands", name)
		}
	}
}

// editing is a site with one object of each kind.
type editing struct {
	*realHost
	t       *testing.T
	session string
}

func newEditing(t *testing.T, h *realHost) editing {
	const more = " --workers 2 --rolls slurm --grace 0"
	h.prepare(t, reserveLater+more, reserveCourse+more, "volume create data --size 1GiB")
	h.Member("studio", "ana", api.RoleMember)
	session, err := h.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: "https://login.example.org", Subject: "ben"}, time.Hour)
	noError(t, err)
	return editing{h, t, session}
}

func (e editing) run(line string) string {
	token := e.Operator
	if strings.HasPrefix(line, "profile") {
		token = e.session
	}
	code, stdout, stderr := e.runAs(e.t.Context(), token, argsOf(line)...)
	if code != 0 {
		e.t.Errorf("%s: exit code %d: %s%s", line, code, stdout, stderr)
	}
	return stdout
}

// fields returns the values that a command shows, by those of their paths that match a pattern.
func (e editing) fields(show, pattern string) map[string]string {
	var tree any
	noError(e.t, json.Unmarshal([]byte(e.run(show+" -o json")), &tree))
	out, wanted := map[string]string{}, regexp.MustCompile(pattern)
	var walk func(string, any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for name, part := range v {
				walk(path+"."+name, part)
			}
		case []any:
			for i, part := range v {
				walk(fmt.Sprint(path, ".", i), part)
			}
		default:
			if wanted.MatchString(path) {
				out[path] = fmt.Sprint(v)
			}
		}
	}
	walk("", tree)
	return out
}

func differing(a, b map[string]string) []string {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	return slices.DeleteFunc(paths, func(path string) bool { return a[path] == b[path] })
}

func isWrite(r *http.Request) bool {
	return (r.Method == http.MethodPut || r.Method == http.MethodPatch) && !r.URL.Query().Has("dryRun")
}

func TestAFlagChangesOnlyItsFieldAndCanBeTakenBack_NoRace(t *testing.T) {
	for _, c := range editors {
		t.Run(c.command, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, h *realHost) {
				e := newEditing(t, h)
				var read atomic.Bool
				h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
					// A change of a series takes only the names of groups from what was read. It copies no setting.
					if isWrite(r) && read.Load() && c.command != "series change" && r.Header.Get(api.HeaderIfRevision) == "" {
						t.Errorf("%s %s follows a read, and has no condition", r.Method, r.URL)
					}
					next.ServeHTTP(w, r)
					read.CompareAndSwap(false, w.Header().Get(api.HeaderRevision) != "")
				}))
				do := func(flags string) map[string]string {
					read.Store(false)
					e.run(c.command + " " + c.object + " " + flags)
					return e.fields(c.show, c.settings)
				}
				states := []map[string]string{e.fields(c.show, c.settings)}
				for i, edit := range c.edits {
					states = append(states, do(edit.set))
					own := regexp.MustCompile(`\.(` + edit.fields + `)(\.|$)`)
					if changed := differing(states[i], states[i+1]); len(changed) == 0 || slices.ContainsFunc(changed, func(path string) bool { return !own.MatchString(path) }) {
						t.Errorf("%s changes %q, want %s", edit.set, changed, edit.fields)
					}
				}
				if apply := map[string]string{"show mine": "apply", "project show studio": "project apply"}[c.show]; apply != "" {
					e.run(apply + " -f " + h.file(t, "shown.yaml", e.run(c.show+" -o yaml")))
					if changed := differing(states[len(c.edits)], e.fields(c.show, c.settings)); len(changed) > 0 {
						t.Errorf("applying what is shown changes %q", changed)
					}
				}
				for i, edit := range slices.Backward(c.edits) {
					if edit.unset == final {
						break
					} else if left := differing(states[i], do(edit.unset)); len(left) > 0 {
						t.Errorf("after %s, %q are not as before %s", edit.unset, left, edit.set)
					}
				}
			})
		})
	}
}

// beforeWrite runs f when the next change arrives, and serves that change afterwards.
func (h *realHost) beforeWrite(f func(*http.Request, http.Handler)) {
	h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if isWrite(r) {
			h.trouble.Store(nil)
			f(r, next)
		}
		next.ServeHTTP(w, r)
	}))
}

func TestTwoChangesAtOnceBothCount(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		e := newEditing(t, h)
		e.run("volume snapshot data --every 1d")
		for _, c := range [][5]string{
			{"project change studio", "--cores 11", "--clusters 3", "project show studio", "clusters: 3.*cores: 11"},
			{"project", "apply -f " + h.file(t, "p.yaml", "name: studio\nquota: {cores: 12}"), "change studio --description D", "project show studio", "description: D.*cores: 12"},
			{"project default", "--cores 11", "--clusters 3", "project default", "clusters: 3.*cores: 11"},
			{"policy set", "--holds-max 3", "--wait-max 4", "policy show", "holdsMax: 3.*waitMax: 4"},
			{"profile set", "--account ben", "--add-key KEY", "profile", "account: ben.*ssh-ed25519"},
			{"change mine", "--grace 5m", "--at-end park", "show mine", "action: park.*grace: 5m"},
			{"series change course", "--grace 5m", "--at-end park", "show course-20261209", "action: park.*grace: 5m"},
			{"volume snapshot data", "--every 12h", "--keep 30", "volume show data", "every: 12h.*keep: 30"},
		} {
			h.beforeWrite(func(*http.Request, http.Handler) { e.run(c[0] + " " + c[2]) })
			e.run(c[0] + " " + c[1])
			if got := e.run(c[3] + " -o yaml"); !regexp.MustCompile("(?s)" + c[4]).MatchString(got) {
				t.Errorf("%s: of %s and %s one is lost:\n%s", c[0], c[1], c[2], got)
			}
		}
		h.beforeWrite(func(*http.Request, http.Handler) { e.run("user add mine carol --admin --key KEY") })
		h.says(t, "user add mine carol --key "+h.file(t, "key.pub", testKey), 2, "carol")
	})
}

func TestAConditionalChangeWhoseAnswerIsLostIsMadeOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		e := newEditing(t, h)
		for _, command := range []string{"change mine", "series change course"} {
			h.beforeWrite(func(r *http.Request, next http.Handler) {
				var body bytes.Buffer
				first := r.Clone(r.Context())
				first.Body, r.Body = io.NopCloser(io.TeeReader(r.Body, &body)), io.NopCloser(&body)
				next.ServeHTTP(httptest.NewRecorder(), first)
			})
			e.run(command + " --extend 1h --grace 5m")
		}
		h.says(t, "list", 0, "^mine .*12-01T18:00Z")
		h.says(t, "series show course", 0, "12-09T12:00Z")
	})
}

func TestApplyingWhatWasShownTakesLaterChangesBack(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		e := newEditing(t, h)
		before, file := e.fields("show mine", specFields), h.file(t, "shown.yaml", e.run("show mine -o yaml"))
		e.run("change mine --limits iops=500 --frontend-limits netRate=1GiB --title T --home-snapshots 1d")
		h.says(t, "apply -f "+file, 0, "only its field spec counts")
		if left := differing(before, e.fields("show mine", specFields)); len(left) > 0 {
			t.Errorf("%q are not as in the file", left)
		}
	})
}
