package cli

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// exposedNotebooks returns the doctor's finding about old rolls, which is empty if there is none.
func (h *realHost) exposedNotebooks(t *testing.T) api.Finding {
	t.Helper()
	_, stdout, stderr := h.vcnctl(t.Context(), "doctor", "-o", "json")
	var all api.List[api.Finding]
	if err := json.Unmarshal([]byte(stdout), &all); err != nil {
		t.Fatalf("%v: %s%s", err, stdout, stderr)
	}
	if i := slices.IndexFunc(all.Items, func(f api.Finding) bool { return f.Kind == api.FindingRoll }); i >= 0 {
		return all.Items[i]
	}
	return api.Finding{}
}

// followAdvice runs the commands that the doctor gives for a cluster or a series.
func (h *realHost) followAdvice(t *testing.T, name string) {
	t.Helper()
	things := h.exposedNotebooks(t).Things
	i := slices.IndexFunc(things, func(line string) bool { return strings.HasPrefix(line, name+" (") })
	if i < 0 {
		t.Fatalf("the doctor does not name %s: %q", name, things)
	}
	for _, command := range regexp.MustCompile(`(?:\):|;) vcnctl ([^;]+)`).FindAllStringSubmatch(things[i], -1) {
		h.says(t, command[1], 0)
	}
	time.Sleep(time.Minute) // workers follow their frontend
}

// giveOldRolls makes a reservation one that release 0.5 has booked with the rolls asked.
func (h *realHost) giveOldRolls(name string, asked ...string) {
	old := map[string]string{"slurm": "slurm@1.5", "jupyter": "jupyter@1.3", "conda": "conda@1.0"}
	versions := []string{"base@1.5", "users@1.4", "home@1.3"}
	for _, roll := range asked {
		if !slices.Contains(versions, roll) {
			versions = append(versions, cmp.Or(old[roll], roll))
		}
	}
	r, _ := h.FSM.View().ReservationByName("studio", name)
	h.ForceRolls(r.ID, asked, versions)
	time.Sleep(time.Minute)
}

func TestDoctorsCommandsRenewClustersThatExposeNotebooks_Slow(t *testing.T) {
	inVirtualTimeWith(t, controltest.Options{CPUs: 64}, network{}, func(t *testing.T, h *realHost) {
		const small = " --workers 1 --for 8h --key KEY --os debian-13"
		h.prepare(t, "reserve running --wait"+small, "reserve pinned --wait"+small, "reserve parked --wait"+small, "reserve farm --wait"+small,
			"volume create homes --size 2GiB",
			"reserve course --start 2026-11-23T08:12 --zone UTC --repeat FREQ=WEEKLY;COUNT=2 --volume homes:/home"+small)
		time.Sleep(time.Until(testNow.Add(12 * time.Minute))) // the first date begins
		h.giveOldRolls("running", "slurm", "jupyter")
		h.giveOldRolls("pinned", "users@1.4", "jupyter@1.3")
		h.giveOldRolls("parked", "slurm", "conda")
		h.giveOldRolls("farm", "slurm")
		h.giveOldRolls("course-20261123", "slurm", "jupyter")
		h.prepare(t, "park parked")
		time.Sleep(time.Minute)

		want := []string{
			"course-20261123 (active): vcnctl change course-20261123 --project studio --rolls slurm,jupyter --wait; vcnctl node reinstall course-20261123 frontend --project studio --wait",
			"parked (parked): vcnctl change parked --project studio --rolls slurm,conda; when it runs again: vcnctl node reinstall parked frontend --project studio --wait",
			"pinned (active): vcnctl change pinned --project studio --rolls jupyter@1.3 --wait; vcnctl node reinstall pinned frontend --project studio --wait",
			"running (active): vcnctl change running --project studio --rolls slurm,jupyter --wait; vcnctl node reinstall running frontend --project studio --wait",
		}
		if got := h.exposedNotebooks(t).Things; !slices.Equal(got, want) {
			t.Fatalf("the doctor names\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		for _, line := range want {
			h.followAdvice(t, strings.Fields(line)[0])
		}
		h.prepare(t, "resume parked --for 8h --wait")
		h.followAdvice(t, "parked")

		if left := h.exposedNotebooks(t).Things; len(left) > 0 {
			t.Errorf("the doctor still names %q", left)
		}
		v := h.FSM.View()
		for r := range v.EachReservation() {
			if renewed := slices.Contains(r.Rolls, "users@1.6") && len(v.Outdated(r)) == 0; renewed != (r.Name != "farm") {
				t.Errorf("%s has the rolls %v, and the outdated nodes %v", r.Name, r.Rolls, v.Outdated(r))
			}
		}
	})
}

func TestNewDatesAndOpeningsOfAnOldCourseDoNotExposeNotebooks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, "volume create homes --size 2GiB",
			"reserve course --workers 1 --for 8h --key KEY --os debian-13 --start 2026-11-23T08:12 --zone UTC --repeat FREQ=WEEKLY;COUNT=1 --volume homes:/home")
		time.Sleep(time.Until(testNow.Add(12 * time.Minute)))
		h.giveOldRolls("course-20261123", "users@1.4", "slurm", "jupyter")
		h.prepare(t, "release course-20261123")
		time.Sleep(time.Minute)
		h.prepare(t, "series open course --wait", "series add course --start 2026-12-21T08:30")
		for _, name := range []string{"course-open", "course-20261221"} {
			if r, _ := h.FSM.View().ReservationByName("studio", name); !slices.Contains(r.Rolls, "users@1.6") {
				t.Errorf("%s has the rolls %v", name, r.Rolls)
			}
		}
	})
}
