package cli

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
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

// upgradeHosts lets all hosts read the newest log format.
func (h *realHost) upgradeHosts() {
	for _, host := range h.FSM.View().Hosts() {
		h.Gossip.SetReads(host.ID, fsm.FormatReads)
	}
	time.Sleep(time.Minute)
}

// withRollsOfFifthRelease runs a test against hosts that have yet to be upgraded from 0.5.
func withRollsOfFifthRelease(t *testing.T, test func(*testing.T, *realHost)) {
	inVirtualTimeWith(t, controltest.Options{Format: 8, CPUs: 64}, network{}, test)
}

func TestDoctorsCommandsRenewClustersThatExposeNotebooks_Slow(t *testing.T) {
	withRollsOfFifthRelease(t, func(t *testing.T, h *realHost) {
		const small = " --workers 1 --for 8h --key KEY --os debian-13"
		h.prepare(t,
			"reserve running --rolls slurm,jupyter --wait"+small,
			"reserve pinned --rolls users@1.4,jupyter@1.3 --wait"+small,
			"reserve parked --rolls slurm,conda --wait"+small, "park parked",
			"reserve booked --rolls slurm,jupyter --start 2026-12-01T09:00"+small,
			"reserve farm --rolls slurm --wait"+small,
			"volume create homes --size 2GiB",
			"reserve course --rolls slurm,jupyter --start 2026-11-23T08:12 --zone UTC --repeat FREQ=WEEKLY;COUNT=3 --volume homes:/home"+small)
		time.Sleep(time.Until(testNow.Add(12 * time.Minute))) // the first date begins
		if f := h.exposedNotebooks(t); !strings.HasPrefix(f.Remedy, "upgrade all hosts first") {
			t.Errorf("before the upgrade the doctor finds %+v", f)
		}

		h.upgradeHosts()
		want := []string{
			"booked (booked): vcnctl change booked --project studio --rolls slurm,jupyter",
			"course (series): vcnctl series change course --project studio --rolls slurm,jupyter",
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
		h.prepare(t, "series add course --start 2026-12-21T08:30")

		if left := h.exposedNotebooks(t).Things; len(left) > 0 {
			t.Errorf("the doctor still names %q", left)
		}
		v := h.FSM.View()
		for r := range v.EachReservation() {
			if renewed := slices.Contains(r.Rolls, "users@1.5") && len(v.Outdated(r)) == 0; renewed != (r.Name != "farm") {
				t.Errorf("%s has the rolls %v, and the outdated nodes %v", r.Name, r.Rolls, v.Outdated(r))
			}
		}
	})
}

func TestOpeningOfAnEndedClusterDoesNotExposeNotebooks(t *testing.T) {
	withRollsOfFifthRelease(t, func(t *testing.T, h *realHost) {
		h.prepare(t, "volume create homes --size 2GiB",
			"reserve mine --workers 1 --for 8h --key KEY --rolls slurm,jupyter --volume homes:/home --wait",
			"release mine")
		time.Sleep(time.Minute)
		h.prepare(t, "series open mine --wait")
		h.upgradeHosts()
		h.followAdvice(t, "mine-open")
		h.prepare(t, "series open mine --wait")
		if r, _ := h.FSM.View().ReservationByName("studio", "mine-open"); r.State != api.StateActive || !slices.Contains(r.Rolls, "users@1.5") {
			t.Errorf("the next opening is %s, with the rolls %v", r.State, r.Rolls)
		}
	})
}
