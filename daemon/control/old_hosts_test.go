package control_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/fsmtest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// setStoredFormat makes the state that of a site whose log has an older format.
func setStoredFormat(t *testing.T, r *controltest.Rig, format byte) {
	t.Helper()
	err := fsmtest.EditTable(r.FSM, "state", func(rows []string) []string {
		return []string{regexp.MustCompile(`"Format":\d+`).ReplaceAllString(rows[0], fmt.Sprintf(`"Format":%d`, format))}
	})
	if err != nil || r.FSM.View().Format() != format {
		t.Fatalf("the state has log format %d, want %d: %v", r.FSM.View().Format(), format, err)
	}
}

func TestLeaderOfAnOldSiteWritesNothingBeforeTheRaise(t *testing.T) {
	for _, format := range []byte{fsm.FormatFirstRelease, fsm.FormatPrevious - 1} {
		synctest.Test(t, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{Format: format})
			r.Gossip.SetReads(controltest.HostID(0), fsm.FormatReads)
			r.Gossip.SetReads(controltest.HostID(1), fsm.FormatReads)
			r.Gossip.SetReads(controltest.HostID(2), format)
			before := r.FSM.Index()
			go r.Control.RunLeader(t.Context())
			time.Sleep(time.Hour)

			_, err := r.Control.Reserve(t.Context(), caller.Caller{Name: "op"}, controltest.Spec("lab", 1))
			if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "h2 (test)") || !strings.Contains(p.Next, "systemctl restart vcnd") {
				t.Errorf("the refusal is %+v, want it to name h2 and the restart", p)
			}
			if _, _, err := r.Control.Lease(t.Context(), controltest.HostID(1), model.LeaseRequest{}); err != nil {
				t.Errorf("the guests of a restarted host lose their network: %v", err)
			}
			if r.FSM.Index() != before {
				t.Fatalf("the leader has written %d entries beside an old host", r.FSM.Index()-before)
			}

			firstEntry := make(chan []byte, 1)
			r.Applier.SetHook(func(entry []byte) error {
				select {
				case firstEntry <- entry:
				default:
				}
				return nil
			})
			r.Gossip.SetReads(controltest.HostID(2), fsm.FormatReads)
			time.Sleep(5 * time.Second)
			raise, _ := fsm.Encode(fsm.FormatRaise{}, time.Now())
			if first := <-firstEntry; !strings.HasPrefix(string(first), string(raise[:3])) {
				t.Errorf("the first entry is %q, want the raise to this program's format", first)
			}
			if got := r.Control.Policy(); got != api.DefaultPolicy() {
				t.Errorf("the policy is %+v, want that of a new site", got)
			}
			reserve(t, r, controltest.Spec("lab", 1))
		})
	}
}

func TestHostThatReturnsWithAnOldProgramIsRefusedByName(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		old := controltest.HostID(2)
		status := func() string {
			time.Sleep(time.Minute)
			h, _ := r.FSM.View().Host(old)
			return h.Status
		}
		r.Gossip.SetReads(old, fsm.FormatPrevious)
		if got := status(); got != model.HostDead {
			t.Errorf("the old host is %s, and would get nodes", got)
		}
		if p := problem(t, r.Control.AdmitHost(old), api.CodeConflict); !strings.Contains(p.Detail, "host h2 ") {
			t.Errorf("the refusal is %+v", p)
		}
		r.Gossip.SetReads(old, fsm.FormatReads)
		if err, got := r.Control.AdmitHost(old), status(); err != nil || got != model.HostAlive {
			t.Errorf("after its upgrade the host is %s: %v", got, err)
		}
	})
}
