package world

import (
	"flag"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

var storyFlag = flag.Bool("story", false, "tell the story of each pair of operations, and of each scenario")

// way is one way to begin an operation. Those that end or halt the whole cluster have the kind OpNone.
type way struct {
	name      string
	kind      model.OpKind
	only      api.Role           // empty: both
	begin     func(*script) bool // reports whether the request was granted
	back      func(*script)      // takes it back
	stages    string             // that it goes through alone
	frontend  string             // the stages of a frontend, if they differ
	firstOnly bool               // it is never the second one, and is met only at its first stage
}

const extraEnd, slotEnd, failedMigration = "extra end", "slot end", "failed migration"

var ways = []way{
	{name: "leave", kind: model.OpLeave, only: api.RoleWorker, begin: (*script).leave, back: (*script).stay, stages: "draining stopping removing"},
	{name: extraEnd, kind: model.OpLeave, only: api.RoleWorker, begin: (*script).endExtra, stages: "stopping removing"},
	{name: "handover", kind: model.OpHandover, only: api.RoleFrontend, begin: (*script).reinstall, stages: "draining stopping"},
	{name: "handover in turn", kind: model.OpHandover, only: api.RoleFrontend, begin: (*script).handOverAfterBuild, stages: "queued draining stopping", firstOnly: true},
	{name: "reinstall", kind: model.OpReinstall, only: api.RoleWorker, begin: (*script).reinstall, stages: "draining stopping"},
	{name: "reinstall in turn", kind: model.OpReinstall, only: api.RoleWorker, begin: (*script).reinstallAfterAnother, stages: "queued draining stopping", firstOnly: true},
	{name: "rollout", kind: model.OpRollout, only: api.RoleWorker, begin: (*script).rollOut, back: (*script).rollBack, stages: "draining stopping"},
	{name: "join", kind: model.OpJoin, only: api.RoleWorker, begin: (*script).join, stages: "booting", firstOnly: true},
	{name: "lost disk", kind: model.OpNewDisk, only: api.RoleWorker, begin: (*script).loseDisk, stages: "booting"},
	{name: "new disk", kind: model.OpNewDisk, begin: (*script).reinstall, stages: "booting", firstOnly: true},
	{name: "migrate", kind: model.OpMigrate, begin: (*script).drain, back: (*script).endDrain, stages: "copying resuming"},
	{name: "evict", kind: model.OpEvict, begin: (*script).drain, back: (*script).endDrain, stages: "draining stopping off", frontend: "stopping off"},
	{name: failedMigration, kind: model.OpEvict, only: api.RoleWorker, begin: (*script).drainInVain, stages: "draining stopping off", firstOnly: true},
	{name: "failover", kind: model.OpFailover, begin: (*script).loseHost, stages: "lost"},
	{name: "stranded", kind: model.OpFailover, only: api.RoleWorker, begin: (*script).strand, stages: "lost", firstOnly: true},
	{name: "stop", kind: model.OpStop, begin: (*script).stop, back: (*script).start, stages: "stopping off"},
	{name: "retry boot", kind: model.OpRetryBoot, only: api.RoleWorker, begin: (*script).hang, stages: "booting"},
	{name: "restart", kind: model.OpRestart, begin: (*script).restart, stages: "stopping booting"},
	{name: "park", kind: model.OpNone, begin: (*script).park},
	{name: "release", kind: model.OpNone, begin: (*script).release},
	{name: slotEnd, kind: model.OpNone, begin: (*script).endSlot},
	{name: siteShutdown, kind: model.OpNone, begin: (*script).shutDown, back: (*script).endShutdown},
}

// exceptions has the pairs in which the role or the stage decides, which the table does not know. Keys are patterns.
var exceptions = map[string]model.Rule{
	"worker/reinstall in turn/queued/rollout": model.Waits,    // the other worker is away
	"frontend/handover in turn/queued/stop":   model.Overlaps, // the handover fails when its turn comes
	"frontend/migrate/resuming/handover":      model.Refused,  // the frontend is not ready
	"*/migrate/resuming/stop":                 model.Overlaps, // the switch cannot be given up
	"*/migrate/resuming/restart":              model.Overlaps,
	"worker/migrate/resuming/leave":           model.Overlaps,
	"worker/migrate/resuming/extra end":       model.Overlaps,
	"worker/*/removing/stop":                  model.Refused,  // no host is told of the node any more
	"worker/stop/stopping/reinstall":          model.Overlaps, // the worker gets off first
	"worker/restart/*/extra end":              model.Replaces, // these shut the node down without a drain
	"frontend/restart/*/migrate":              model.Replaces,
	"frontend/restart/*/evict":                model.Replaces,
	"worker/*/queued/retry boot":              model.Refused, // nobody awaits the boot
	"worker/migrate/resuming/retry boot":      model.Refused,
	"worker/restart/booting/retry boot":       model.Refused,
}

// pair is one case: the second operation begins while the first one is at a stage.
type pair struct {
	role          api.Role
	first, second way
	stage         model.OpStage
	back          bool // the second one is taken back at once
}

func TestEachOperationAloneGoesThroughItsStages(t *testing.T) {
	c := oneRoll(t)
	for _, p := range allFirsts() {
		t.Run(fmt.Sprintf("%s/%s", p.role, p.first.name), func(t *testing.T) { p.play(t, c, p.alone) })
	}
}

func TestPairsCoverEveryOperationAndRule(t *testing.T) {
	pairs := allPairs()
	for present := range model.OpNone {
		for next := range model.OpNone + 1 {
			played := slices.ContainsFunc(pairs, func(p pair) bool { return p.first.kind == present && p.second.kind == next })
			if !played && (next == model.OpNone || model.RuleFor(next, present) != model.Never) {
				t.Errorf("%q never begins during %q: add a row to ways", next, present)
			}
		}
	}
}

func (p pair) String() string {
	return fmt.Sprintf("%s/%s/%s/%s", p.role, p.first.name, p.stage, p.second.name)
}

func (w way) fits(role api.Role) bool { return w.only == "" || w.only == role }

func allFirsts() (out []pair) {
	for _, role := range []api.Role{api.RoleWorker, api.RoleFrontend} {
		for _, first := range ways {
			if role == api.RoleFrontend && first.frontend != "" {
				first.stages = first.frontend
			}
			if first.fits(role) && first.kind != model.OpNone {
				out = append(out, pair{role: role, first: first, second: way{kind: model.OpNone}})
			}
		}
	}
	return out
}

func allPairs() (out []pair) {
	for _, p := range allFirsts() {
		for stage := range strings.FieldsSeq(p.first.stages) {
			p.stage = model.OpStage(stage)
			for _, p.second = range ways {
				if !p.second.fits(p.role) || p.second.firstOnly {
					continue
				}
				if out = append(out, p); p.second.back != nil {
					out = append(out, pair{p.role, p.first, p.second, p.stage, true})
				}
			}
			if p.first.firstOnly { // another way has the later stages
				break
			}
		}
	}
	return out
}

// play begins the first operation in a new world, and goes on with then. After that the cluster must come to rest.
func (p pair) play(t *testing.T, c *rolls.Catalog, then func(*script)) {
	var story io.Writer
	if *storyFlag {
		story = t.Output()
	}
	var s *script
	simulate(t, scriptSeed, func(dir string) {
		migrates := p.first.name == failedMigration || p.first.kind == model.OpMigrate || p.second.kind == model.OpMigrate && p.first.kind != model.OpEvict
		rebootsLive := p.first.name == liveReboot || p.second.name == liveReboot && p.first.kind != model.OpEvict
		s = newScript(p.role, migrates || rebootsLive, dir, c, story)
		defer s.close()
		if p.prepare(s); s.failure != "" || !p.first.begin(s) {
			s.fail("the first operation is refused")
			return
		}
		then(s)
		s.goOn()
		s.completeShutdown()
		if s.wish.gone || s.wish.ended || s.wish.parked { // a lost host must say that it has the network, or a disk, no more
			s.run(10 * time.Second)
			s.heal()
		}
		if s.comeToRest(); s.wish.parked {
			s.resume()
			s.comeToRest()
		}
		if s.checkAtEnd != nil {
			s.must("the operations", s.checkAtEnd())
		}
	})
	if s.failure != "" {
		t.Error(s.failure)
	}
}

// restartStalls reports whether the boot after a restart is to stall. vcn watches that only of a worker that joins.
func (p pair) restartStalls() bool {
	return p.first.kind == model.OpRestart && p.stage == model.AtStopping && p.second.kind == model.OpRetryBoot
}

// prepare brings the world to where the first operation begins. That is shortly before an end that is to meet it.
func (p pair) prepare(s *script) {
	length, ahead := "8h", time.Minute
	if p.second.name == slotEnd {
		length = "30m"
	}
	s.extra = p.first.name == extraEnd || p.second.name == extraEnd
	s.reserve(length)
	s.build(len(slices.DeleteFunc([]way{p.first, p.second}, func(w way) bool { return w.kind != model.OpRollout })))
	switch {
	case p.first.kind == model.OpRetryBoot:
		ahead += model.StallAfter
	case p.restartStalls():
		s.hang()
		s.awaitNode(model.NodeBooting)
	case p.role == api.RoleWorker && p.first.kind != model.OpJoin:
		s.join()
		s.awaitNode(model.NodeReady)
	}
	if s.node().Extra() {
		s.run(time.Until(s.node().Until) - ahead)
	} else if p.second.name == slotEnd {
		s.run(time.Until(s.cluster().End) - ahead)
	}
}

// alone compares the stages of the first operation with those that the pairs use.
func (p pair) alone(s *script) {
	var stages []string
	s.within(2*model.StallAfter, func() bool {
		stage := s.node().Stage(p.first.kind)
		if stage != "" {
			stages, s.hangs = append(stages, string(stage)), false
		}
		return stage == "" && len(stages) > 0
	})
	if got := strings.Join(slices.Compact(stages), " "); got != p.first.stages {
		s.fail("its stages are %q, want %q", got, p.first.stages)
	}
}

// meet holds the first operation at its stage, begins the second one, and compares what happens with the rule.
func (p pair) meet(s *script) {
	s.await("the stage", func() bool {
		n := s.node()
		return n.Stage(p.first.kind) == p.stage && (p.stage != model.AtBooting || n.State == model.NodeBooting)
	})
	if s.failure != "" {
		return
	}
	if !p.restartStalls() {
		s.hold()
	}
	was, granted := s.node(), p.second.begin(s)
	if p.second.kind == model.OpNone {
		if !granted {
			s.fail("the cluster does not end")
		} else if p.back {
			p.second.back(s)
		}
		return
	}
	if got, want := p.observe(s, was, granted), p.rule(was); got != want {
		s.fail("what happens is %c, want %c; the node has %v", got, want, s.node().Operation())
	}
	if p.back && granted {
		p.second.back(s)
	}
	s.must("the second operation", fsm.CheckInvariants(s.log.view))
}

// rule returns what is to become of the second operation.
func (p pair) rule(n *model.Node) model.Rule {
	for pattern, rule := range exceptions {
		if ok, _ := path.Match(pattern, p.String()); ok {
			return rule
		}
	}
	holdsUp := func(r model.Rule) bool { return r == model.Refused || r == model.Waits }
	rule, byJoin := model.RuleFor(p.second.kind, p.first.kind), model.RuleFor(p.second.kind, model.OpJoin)
	switch {
	case rule == model.Never:
		return model.Refused
	case n.Joining && holdsUp(byJoin): // the boot that is retried is that of a join
		return byJoin
	case holdsUp(rule) && (p.stage == model.AtQueued || p.stage == model.AtResuming):
		return model.Overlaps
	}
	return rule
}

// observe returns what has become of the second operation, on a node that was as given before.
func (p pair) observe(s *script, was *model.Node, granted bool) model.Rule {
	begun, waits := granted, false
	switch n := s.node(); p.second.kind {
	case model.OpRollout:
		begun, waits = n.ForRollout(), granted
	case model.OpMigrate, model.OpEvict:
		begun, waits = n.Evict && (n.State == model.NodeDraining || n.Power.Off || s.log.view.MovesLive(n)), n.Evict
	case model.OpNewDisk:
		s.allow(fsm.TypeNodesMove)
		begun = s.within(time.Minute, func() bool { return s.node().Storage != was.Storage })
	case model.OpFailover:
		s.allow(fsm.TypeNodesMove)
		begun = s.within(time.Minute, func() bool { return s.node().Host != was.Host })
	case model.OpRetryBoot:
		begun = s.within(model.StallAfter+time.Minute, func() bool { return s.node().Stalls > was.Stalls })
	}
	n := s.node()
	renewed := was.Renewal != nil && n.Volume != was.Volume && n.Storage == was.Storage
	lost := was.State == model.NodeLost && n.Host == was.Host // the state "draining" hides that
	switch {
	case !begun && waits:
		return model.Waits
	case !begun:
		return model.Refused
	case n.Stage(p.first.kind) != "" || renewed || lost || p.first.kind == p.second.kind:
		return model.Overlaps
	}
	return model.Replaces
}
