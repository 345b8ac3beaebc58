package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/pause"
	"vcn/rolls"
	"vcn/rolls/compare"
)

const (
	// drainEvery is from one question to a scheduler to the next; drainEveryMax
	// while something remains unknown.
	drainEvery    = 5 * time.Second
	drainEveryMax = 15 * time.Second
	// drainLife is how long an answer counts, from when the question was put. What
	// is older may not be true any more, and a worker is stopped on its word.
	drainLife = 30 * time.Second

	// drainFile, among a frontend's files, says whether workers may be drained by
	// us: listed, or none. It is absent until that is known.
	drainFile   = "drain"
	drainListed = "listed"
	drainNone   = "none"
)

// drainState is what one cluster's scheduler said last.
type drainState struct {
	list     string    // digest of what was asked
	began    time.Time // when the question was put
	next     time.Time // when to ask again
	unknowns int       // questions in a row that left something unknown
	lines    map[string]drainLine
	failed   string // why there is no answer
}

type drainLine struct{ state, detail string }

// diffDrains makes one object of every worker that is to be drained, and asks the
// schedulers of the frontends here as long as there is one, and once more after.
func diffDrains(in diffInput) []action {
	var acts []action
	here := map[string]bool{}
	for _, n := range in.assign.Nodes {
		if !n.Frontend {
			continue
		}
		here[n.Reservation] = true
		drains, login := schedulers(in.assign.Clusters[n.Reservation])
		for _, w := range login {
			acts = append(acts, loginDrain(n, w))
		}
		st := in.drains[n.Reservation]
		for _, w := range drains {
			acts = append(acts, drainAction(in, n, w, st))
		}
		if !in.answers(n) {
			if st != nil {
				delete(st.lines, n.Node) // when it answers again its services have run since it packed
			}
			continue
		}
		known := in.seen.drains[nodeKey(n.Reservation, n.Node)]
		if len(drains) == 0 && known == drainNone || givesBackTooEarly(in, n, drains, st) {
			continue
		}
		list := digest(drains)
		act := action{key: "drains/" + n.Reservation, what: "drain workers " + list, pool: askSteps, paced: true}
		if tidy := in.tidyAt(n); len(drains) == 0 && known == "" && tidy.After(in.now) {
			act.due = tidy
		} else if st != nil && st.list == list && st.next.After(in.now) {
			act.due = st.next
		} else {
			act.run = askDrains(n, drains, known)
		}
		acts = append(acts, act)
	}
	for reservation := range in.drains {
		if !here[reservation] {
			delete(in.drains, reservation)
		}
	}
	return acts
}

// drainAction is one worker's object. It is ready only on a fresh and positive
// answer.
func drainAction(in diffInput, n model.NodeWork, w model.DrainWork, st *drainState) action {
	id := nodeKey(n.Reservation, w.Node)
	o := model.Object{Kind: model.KindDrain, ID: id, Reservation: n.Reservation, Node: w.Node, State: model.ObjWaiting}
	act := action{key: model.KindDrain + "/" + id}
	switch {
	case n.Imported:
		o.State, o.Message = model.ObjReady, "vcn knows no scheduler in an imported image"
	case !in.guests:
		o.Message = "this host cannot ask its nodes"
	case !in.answers(n):
		o.Message = "the frontend does not answer"
	case st == nil:
		o.Message = "the scheduler is being asked"
	case st.failed != "":
		o.Message = st.failed
	case in.now.Sub(st.began) > drainLife:
		o.Message = "the scheduler's last answer is too old"
	default:
		act.due = st.began.Add(drainLife + time.Millisecond)
		line, ok := st.lines[w.Node]
		o.Message = line.detail
		switch {
		case !ok:
			o.Message = "the scheduler is being asked"
		case line.state == "idle":
			o.State = model.ObjReady
		case line.state == "busy":
			o.State = model.ObjWorking
		case line.state == "failed":
			o.State = model.ObjFailed
		}
	}
	act.object = o
	return act
}

// schedulers returns the workers that schedulers are to drain, and apart from them the login
// nodes, which no scheduler knows.
func schedulers(c model.ClusterWork) (drains, login []model.DrainWork) {
	for _, w := range c.Drain {
		if slices.ContainsFunc(c.Nodes, func(n model.Node) bool { return n.Name == w.Node && n.Appliance == rolls.ApplianceLogin }) {
			login = append(login, w)
		} else {
			drains = append(drains, w)
		}
	}
	return drains, login
}

// loginDrain is a login node's object: it has no jobs to wait for.
func loginDrain(n model.NodeWork, w model.DrainWork) action {
	id := nodeKey(n.Reservation, w.Node)
	return action{key: model.KindDrain + "/" + id, object: model.Object{Kind: model.KindDrain, ID: id, Reservation: n.Reservation,
		Node: w.Node, State: model.ObjReady, Message: "a login node runs no jobs"}}
}

// givesBackTooEarly: a worker that has left the cluster is gone from the list, too.
// Its scheduler must forget it, which the frontend's new configuration brings,
// before it would be given jobs again.
func givesBackTooEarly(in diffInput, n model.NodeWork, drains []model.DrainWork, st *drainState) bool {
	key := nodeKey(n.Reservation, n.Node)
	have := in.seen.lives[key]
	if have == nil || have.Cluster == in.sums[n.Reservation] || in.seen.drains[key] != drainListed {
		return false
	}
	if wantsDrained(in.assign.Clusters[n.Reservation], n.Node) {
		return false // a frontend that hands over gives nobody back, and takes no configuration
	}
	if st == nil || st.failed != "" {
		return true // whom it had drained is not known
	}
	for w := range st.lines {
		if !slices.ContainsFunc(drains, func(d model.DrainWork) bool { return d.Node == w }) {
			return true
		}
	}
	return false
}

// askDrains has the scheduler's hooks drain exactly the listed workers, and keeps
// what they say.
func askDrains(n model.NodeWork, drains []model.DrainWork, known string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		if len(drains) > 0 && known == drainNone {
			// Nobody else is drained. So this question gives nobody back, and need not wait for an update.
			a.drainEnds(n.Reservation, firstQuestion(drains))
		}
		if len(drains) > 0 && known != drainListed {
			// First: whoever comes after has to know that it may have happened.
			if err := writeWord(a.cfg.Files, dir, drainFile, drainListed); err != nil {
				return err
			}
		}
		asked := a.drainBegins(n.Reservation, drains)
		out, err := a.syncDrains(ctx, n, drainReason(drains), asked.workers)
		if len(drains) == 0 && (err == nil || absent(err) && known != drainListed) {
			a.drainEnds(n.Reservation, nil)
			return writeWord(a.cfg.Files, dir, drainFile, drainNone)
		}
		if err != nil && errors.Is(ctx.Err(), context.Canceled) {
			a.drainEnds(n.Reservation, nil) // a newer change has ended the question, and nothing has failed
			return err
		}
		if err != nil {
			err = fmt.Errorf("ask the scheduler of %s: %w", n.Node, err)
			a.drainEnds(n.Reservation, &drainState{failed: words(err.Error())})
			return err
		}
		st := &drainState{list: digest(drains), began: asked.began, lines: readDrains(asked.workers, out), unknowns: asked.unknowns}
		if st.uncertain() {
			st.unknowns++
		} else {
			st.unknowns = 0
		}
		// A slow frontend gets a rest, in which its other work has the processor.
		took := time.Since(asked.began)
		st.next = asked.began.Add(max(pause.Backoff{First: drainEvery, Max: drainEveryMax}.Nth(st.unknowns), took+min(took, drainEvery)))
		a.drainEnds(n.Reservation, st)
		return nil
	}
}

// syncDrains runs the drain program for the listed nodes, and returns its output. If the list names the frontend,
// the program packs what the next disk gets. So the comparison's copy of an edited slurm.conf is updated first.
func (a *Agent) syncDrains(ctx context.Context, n model.NodeWork, reason string, nodes []string) (string, error) {
	if a.cfg.CompareEvery > 0 && slices.Contains(nodes, n.Node) {
		if _, err := a.inGuest(ctx, n, []byte(compare.Script), compare.EditsArgs()...); err != nil {
			return "", fmt.Errorf("keep the edits of slurm.conf: %w", err)
		}
	}
	return a.inGuest(ctx, n, nil, append([]string{drainProgram, "sync", reason}, nodes...)...)
}

// firstQuestion is what is known while a scheduler is asked that had drained nobody.
func firstQuestion(drains []model.DrainWork) *drainState {
	st := &drainState{began: time.Now(), lines: map[string]drainLine{}}
	for _, w := range drains {
		st.lines[w.Node] = drainLine{"unknown", "the scheduler is being asked"}
	}
	return st
}

// asking is one question to a scheduler.
type asking struct {
	workers  []string
	began    time.Time
	unknowns int
}

// drainBegins forgets what was known of workers that this question does not name:
// it gives them back, whether or not its answer arrives, so that what was said of
// them before is no longer true.
func (a *Agent) drainBegins(reservation string, drains []model.DrainWork) asking {
	asked := asking{began: time.Now()}
	for _, w := range drains {
		asked.workers = append(asked.workers, w.Node)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if st := a.drains[reservation]; st != nil {
		asked.unknowns = st.unknowns
		for w := range st.lines {
			if !slices.Contains(asked.workers, w) {
				delete(st.lines, w)
			}
		}
	}
	return asked
}

func (a *Agent) drainEnds(reservation string, st *drainState) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if st == nil {
		delete(a.drains, reservation)
		return
	}
	a.drains[reservation] = st
}

func (st *drainState) uncertain() bool {
	for _, l := range st.lines {
		if l.state == "unknown" {
			return true
		}
	}
	return false
}

// drainReason is one reason for all; hooks take but one.
func drainReason(drains []model.DrainWork) string {
	var all []string
	for _, w := range drains {
		if !slices.Contains(all, w.Reason) {
			all = append(all, w.Reason)
		}
	}
	reason := words(strings.Join(all, "; "))
	if !strings.HasPrefix(reason, "vcn: ") {
		reason = "vcn: " + reason
	}
	return strings.TrimSpace(reason)
}

// readDrains reads "NAME idle|busy|unknown [detail]" of each worker asked about.
// Whoever is not named, or twice, or otherwise, is unknown. The frontend may also say "failed".
func readDrains(workers []string, out string) map[string]drainLine {
	lines := make(map[string]drainLine, len(workers))
	for line := range strings.Lines(out) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		state, detail, _ := strings.Cut(rest, " ")
		known := state == "idle" || state == "busy" || state == "unknown" || state == "failed" && name == api.FrontendName
		if _, twice := lines[name]; twice || !known {
			state, detail = "unknown", "its answer is not understood"
		}
		if slices.Contains(workers, name) {
			lines[name] = drainLine{state, words(detail)}
		}
	}
	for _, w := range workers {
		if _, ok := lines[w]; !ok {
			lines[w] = drainLine{"unknown", "the scheduler says nothing of it"}
		}
	}
	return lines
}
