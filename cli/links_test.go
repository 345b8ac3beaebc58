package cli

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"vcn/api"
	"vcn/cli/app"
)

const linkedClass = "name;mail\nAnna Muster;anna@example.org\nBen Bauer;ben@example.org\n"

// linkHost is a real host whose commands must end with a status, and say some texts.
type linkHost struct {
	*realHost
	t *testing.T
}

func (h linkHost) says(status int, command string, texts ...string) (stdout string) {
	h.t.Helper()
	code, stdout, stderr := h.vcnctl(h.t.Context(), strings.Fields(command)...)
	if code != status {
		h.t.Fatalf("%s: exit %d, want %d\n%s%s", command, code, status, stdout, stderr)
	}
	for _, text := range texts {
		if !regexp.MustCompile(text).MatchString(stdout + stderr) {
			h.t.Errorf("%s does not say %q:\n%s%s", command, text, stdout, stderr)
		}
	}
	return stdout
}

func (h linkHost) links(course string) map[string]api.Link {
	h.t.Helper()
	var links api.Links
	if err := json.Unmarshal([]byte(h.says(0, "user links -o json "+course)), &links); err != nil {
		h.t.Fatal(err)
	}
	out := map[string]api.Link{}
	for _, l := range links.Items {
		out[l.Account] = l
	}
	return out
}

func TestLinksOfASeriesStayUntilTheyAreReplacedOrRevoked(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, host *realHost) {
		h := linkHost{host, t}
		list := h.file(t, "class.csv", linkedClass)
		h.says(app.ExitUsage, "reserve numerik --project studio --for 2h --links --codes --users "+list, "exclude each other")
		h.says(app.ExitUsage, "reserve numerik --project studio --for 2h --users "+list, "add --links")
		h.says(0, "reserve numerik --project studio --title Übung --start 2030-10-07T09:00 --for 2h --repeat FREQ=WEEKLY;COUNT=3 --links --users "+list,
			`Anna Muster +anna-muster +https://vcn.example.org/p/[a-z2-7]{20}\n`, "vcnctl user links numerik --format csv")
		h.says(0, "series change numerik --title Numerik", "Changed 3 of 3")
		h.says(0, "show numerik-20301014", `Title: +Numerik\n`)
		first := h.links("numerik")

		h.says(0, "user links numerik ben-bauer --revoke", "revoked")
		longer := h.file(t, "longer.csv", linkedClass+"Cleo Cord;cleo@example.org\n")
		for range 2 {
			h.says(0, "user add numerik --series --links --users "+longer, `cleo-cord +https://`)
		}
		if now := h.links("numerik"); now["anna-muster"] != first["anna-muster"] || now["ben-bauer"].State != api.LinkRevoked || now["cleo-cord"].Dates != 3 {
			t.Errorf("with a longer list: %+v", now)
		}
		h.says(app.ExitUsage, "user links numerik --replace", "need the ACCOUNTs")
		h.says(app.ExitUsage, "user links numerik anna-muster nobody --revoke", "has no account nobody")
		h.says(0, "user links numerik ben-bauer --replace --format csv", "^\uFEFFname,mail,account,link,state\r\nBen Bauer,ben@example.org,ben-bauer,https://.*,made\r\n$")
		if code, _, stderr := h.vcnctl(t.Context(), "user", "links", "numerik", "--mail"); code == 0 || !strings.Contains(stderr, "cannot mail links") {
			t.Errorf("mail at a site that has none: exit %d, %s", code, stderr)
		}
	})
}

func TestApplyKeepsLinksAndTheKeysThatTheirPeopleHaveSet(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, host *realHost) {
		h := linkHost{host, t}
		spec := h.file(t, "lab.yaml", "name: lab\nproject: studio\nslot: {start: 2030-10-07T09:00Z, for: 2h}\nworkers: [{count: 1}]\nusers: [{name: tutor, link: true}]\n")
		key := h.file(t, "key.pub", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf laptop\n")
		apply := "apply -f " + spec + " --users " + h.file(t, "class.csv", linkedClass)
		h.says(0, apply+" --links", `ben-bauer +https://`)
		anna := h.links("lab")["anna-muster"]
		h.says(0, "user key lab anna-muster --key "+key)
		h.says(0, "user key lab tutor --key "+key)
		h.says(0, apply, "Nothing was changed")
		h.says(0, apply+" --links", "Nothing was changed", anna.Path)
		h.says(0, "user add lab carol --links", `carol +https://`)
		h.says(0, "user list lab", `carol +no +\(by link\)`)
		h.says(0, "user links lab", "these accounts have no link: tutor")
		h.says(0, "reserve own --project studio --start 2030-11-07T09:00 --for 2h --links --each "+h.file(t, "each.csv", linkedClass), `anna-muster +https://`)
	})
}

func TestCourseIsOpenedAndGetsADate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveCourse+" --keep-homes 1GiB")
		h.says(t, "series access course --weekly 1m --after 1y", app.ExitUsage, "weekly.*15m", "after.*1y")
		h.says(t, "series access course --weekly 20hours", 0, "Each week.*20h", "After the last date.*(4w|28d)")
		h.says(t, "series access course --after 2w -o json", 0, `"weeklySeconds": 72000`)
		h.says(t, "series open course --dry-run", 0, "The hosts would accept it")
		h.says(t, "show course-open", app.ExitNotFound)
		h.says(t, "series open course", 0, "course-open")
		h.says(t, "series add course", app.ExitUsage, "--start")
		h.says(t, "series add course --start 2026-12-16T09:00 --dry-run", 0, "The date fits. Nothing was booked.")
		h.says(t, "series add course --start 2026-12-16T09:00", 0, "course-20261216")
	})
}
