package world

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/internal/caller"
)

// notTried lists the methods of Control that take a caller and that the rogue does not try, by the reason.
var notTried = map[string][]string{
	"it only reads": {"Backups", "Calendar", "CalendarSlots", "CheckRoll", "Explain", "HeldOffers", "Overview", "Roll", "Rolls"},
	"only operators reach it, and httpapi checks roles": {
		"AdoptVolume", "AllowPeer", "AllowRemovals", "ApplyProject", "BarPeer", "CancelReboots", "ChangePools", "CheckRepository", "Cordon",
		"DiscardVolume", "Drain", "EndDrain", "EndMaintenance", "EndShutdown", "Forget", "Maintain", "MoveVolume", "PlanReboots", "PlanShutdown",
		"RemoveProject", "ReserveOn", "RetireCA", "RetireFromPools", "RotateCA", "SetPolicy", "SetPoolGateway", "SetPrices", "SetProjectDefault",
		"SetSnapshotKey", "SuspendProject", "Uncordon",
	},
	"only managers reach it, and httpapi checks roles":      {"CreateToken", "RevokeToken"},
	"villagers own no rolls and no images":                  {"AddRoll", "RemoveRoll", "ImportImage", "ImportRoom", "RemoveImage"},
	"each member may make a feed":                           {"CreateFeed"},
	"httpapi passes only the account of the open workspace": {"SetAccountKeys"},
}

func allAttempts() []attempt {
	return slices.Concat(clusterAttempts, courseAttempts, seriesAttempts, volumeAttempts, offerAttempts, approvalAttempts)
}

func TestTheRogueTriesEachMethod(t *testing.T) {
	tried, listed := map[string]bool{}, map[string]bool{}
	for _, a := range allAttempts() {
		tried[a.method] = true
	}
	for _, names := range notTried {
		for _, name := range names {
			listed[name] = true
		}
	}
	for m := range reflect.TypeFor[*control.Control]().Methods() {
		if !slices.Contains(slices.Collect(m.Type.Ins()), reflect.TypeFor[caller.Caller]()) {
			continue
		}
		if tried[m.Name] == listed[m.Name] {
			t.Errorf("Control.%s takes a caller: want either an attempt in rogue_attempts.go or a reason in notTried", m.Name)
		}
		delete(tried, m.Name)
		delete(listed, m.Name)
	}
	if len(tried)+len(listed) > 0 {
		t.Errorf("tried %v and listed %v, which are no methods of Control with a caller", tried, listed)
	}
}

func TestTheRogueChangesEachField(t *testing.T) {
	for f := range reflect.TypeFor[api.Change]().Fields() {
		if reflect.ValueOf(changes[f.Name]).FieldByIndex(f.Index).IsZero() {
			t.Errorf("changes has no entry that sets %s", f.Name)
		}
	}
}

// Worlds accept any refusal, because faults cause many. This test shows that no attempt fails only because it is malformed.
func TestEachAttemptOfTheRogueIsForbidden(t *testing.T) {
	playScenario(t, func(s *scenario) {
		h := &s.villagers
		s.runs.equipFrontends()
		h.foundVillage(time.Now())
		for _, who := range []villagerSet{anna, tokens, rudi} {
			s.do("make a volume", func(ctx context.Context, c *control.Control) error { return h.create(ctx, c, who, who == anna) })
		}
		s.run(time.Minute)
		annas, running, run := h.all[0], h.smallSpec(0), h.smallSpec(5*time.Hour)
		running.Volumes = []api.VolumeMount{{Name: annas.name, Mount: "/data"}}
		running.Users = append(running.Users, api.User{Name: rudisAccount})
		run.Rolls, run.Run = []string{runnerRoll}, &api.Run{Command: simulatedCommand(time.Minute, 0)}
		for _, req := range []request{
			func(ctx context.Context, c *control.Control) error { return h.snapshot(ctx, c, annas) },
			func(ctx context.Context, c *control.Control) error { return h.backUp(ctx, c, annas) },
			func(ctx context.Context, c *control.Control) error { return h.book(ctx, c, anna, running) },
			func(ctx context.Context, c *control.Control) error { return h.book(ctx, c, tokens, run) },
			func(ctx context.Context, c *control.Control) error {
				return h.book(ctx, c, rudi, h.smallSpec(8*time.Hour))
			},
			func(ctx context.Context, c *control.Control) error { return h.bookSeries(ctx, c, cleo) },
			h.askForApproval,
			func(ctx context.Context, c *control.Control) error { return h.askForOffer(ctx, c, anna) },
		} {
			s.run(5 * time.Minute)
			s.do("furnish the village", req)
		}

		forbidden, answers := map[string]bool{}, map[string]error{}
		s.sched.spawn(s.people.life.ctx, s.people.life, 0, rogueActor, func(ctx context.Context) {
			for _, o := range h.all {
				h.tryAll(ctx, s.leader.proc.control, o, func(a attempt, err error) {
					p, _ := errors.AsType[*api.Problem](err)
					forbidden[a.String()] = forbidden[a.String()] || p != nil && p.Code == api.CodeForbidden
					if !errors.Is(err, errMoot) {
						answers[a.String()] = err
					}
				})
			}
		})
		s.run(time.Minute)
		s.stopIfFailed()
		for _, a := range allAttempts() {
			_, made := forbidden[a.String()]
			judgedByEffect := a.method == "OpenFiles" || a.variant == "under its name"
			if !made || !forbidden[a.String()] && !judgedByEffect {
				t.Errorf("%s is never forbidden; made: %t, last answer: %v", a, made, answers[a.String()])
			}
		}
	})
}
