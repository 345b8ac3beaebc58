package plan

import (
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// The lead time is the time kept before a slot for provisioning. It is learned from measured
// times. Of the last leadSamplesMax provisionings of the same images, each scaled to the size
// asked for, the slowest counts, with a margin. If there are none, those of other images count.
// If there are none at all, this formula counts:
//
//	leadBase + leadPerNode × nodes
//
// Beyond leadNodesMax a node counts a tenth, because large clusters boot on many hosts at once.
// Its constants are about twice what one frontend and two workers need on a small machine without
// KVM. leadImage is added if an image must be built, and leadInstall if workers install themselves.
// leadAccounts is added for each hundred accounts, whose files and homes the frontend makes at its first boot.
// The memory of the largest node adds time too; see preparingMemory.
// The result lies within leadMin and leadMax.
const (
	leadBase     = 60 * time.Second
	leadPerNode  = 5 * time.Second
	leadNodesMax = 32
	leadImage    = 180 * time.Second
	leadInstall  = 60 * time.Second
	leadAccounts = 40 * time.Second
	leadMin      = 30 * time.Second
	leadMax      = 2 * time.Hour

	// A guest's kernel sets up bootBytesPerSecond of its memory. Before that, the host clears all memory of a dedicated
	// node, or of one with devices, at clearBytesPerSecond. The formula covers leadMemoryBytes.
	bootBytesPerSecond  = 16 << 30
	clearBytesPerSecond = 4 << 30
	leadMemoryBytes     = 64 << 30

	// leadMarginPercent is added to what was measured.
	leadMarginPercent = 20
	// leadSamplesMax is how many of the last provisionings count. leadLooked is how many are
	// looked at to find them.
	leadSamplesMax = 10
	leadLooked     = 200
	// leadFactorMin and leadFactorMax bound what is learned, as parts of the formula. So a few
	// odd provisionings cannot push the lead time to nothing or to hours.
	leadFactorMin = 0.1
	leadFactorMax = 4.0
	// leadLearnEvery is how long the leader uses what it learned before it learns anew.
	leadLearnEvery = 30 * time.Second
)

// formula returns the lead time before anything is learned, without margin.
func formula(nodes int) time.Duration {
	return leadBase + time.Duration(min(nodes, leadNodesMax))*leadPerNode + time.Duration(max(nodes-leadNodesMax, 0))*leadPerNode/10
}

// leads is what was learned about lead times. The planner's lock guards it.
type leads struct {
	samples []leadSample // newest first
	at      time.Time
	// slowest has the largest part of the formula that provisionings of a set of images took. It
	// is 0 for a set without samples. Each is worked out when it is first asked for.
	slowest map[string]float64
	fixed   time.Duration // Config.Lead; learned if zero
}

// leadSample is one provisioning that was measured.
type leadSample struct {
	recipes string // recipeSet
	nodes   int
	took    time.Duration
}

// anySet stands for all samples, whatever their images.
const anySet = "any"

// recipeSet returns a set of recipes as one string.
func recipeSet(digests []string) string {
	slices.Sort(digests)
	return strings.Join(digests, " ")
}

// of returns the lead time of a draft.
func (l *leads) of(v *fsm.View, d *draft, now time.Time) time.Duration {
	if l.fixed > 0 {
		return l.fixed
	}
	l.learn(v, now)
	lead := l.estimate(d.recipeSet(), len(d.nodes)) + admitting(d.spec.Users) + preparingMemory(d.nodes)
	if !d.pinStorage && building(v, d.recipes) { // disks that exist need no image
		lead += leadImage
	}
	if !d.pinStorage {
		lead += installing(d.nodes)
	}
	return min(max(lead, leadMin), leadMax).Round(time.Second)
}

// admitting returns the time that a frontend needs for many accounts.
func admitting(users []api.User) time.Duration { return time.Duration(len(users)/100) * leadAccounts }

// preparingMemory returns the time that the slowest node needs for much memory.
func preparingMemory(nodes []model.Node) time.Duration {
	var most int64
	for i := range nodes {
		beyond := int64(nodeShape(&nodes[i]).Memory) - leadMemoryBytes
		seconds := beyond / bootBytesPerSecond
		if nodes[i].Dedicated || nodes[i].Devices != "" {
			seconds += beyond / clearBytesPerSecond
		}
		most = max(most, seconds)
	}
	return time.Duration(most) * time.Second
}

// installing returns the time that workers need to install themselves from the frontend.
func installing(nodes []model.Node) (d time.Duration) {
	for i := range nodes {
		if nodes[i].Netboot {
			d = max(d, leadInstall) + leadPerNode
		}
	}
	return d
}

// learn reads the last provisionings, at most once per leadLearnEvery.
func (l *leads) learn(v *fsm.View, now time.Time) {
	if !l.at.IsZero() && now.Sub(l.at) < leadLearnEvery && !now.Before(l.at) {
		return
	}
	l.samples, l.at, l.slowest = samples(v.LastReady(leadLooked)), now, map[string]float64{}
}

// samples leaves out provisionings that waited for an image build or an installation, or had many
// accounts: leadImage, leadInstall and leadAccounts count for those. The time for much memory is taken off.
func samples(past []model.Reservation) []leadSample {
	var out []leadSample
	for _, r := range past {
		if len(r.Phases) == 0 || imagesBuilt(r) || installing(r.Nodes)+admitting(r.Spec.Users) > 0 {
			continue
		}
		if took := r.ReadyAt.Sub(r.Phases[0].Start) - preparingMemory(r.Nodes); took > 0 {
			out = append(out, leadSample{recipeSet(slices.Collect(maps.Values(r.Recipes))), len(r.Nodes), took})
		}
	}
	return out
}

// estimate returns how long provisioning may take, without image builds.
func (l *leads) estimate(set string, nodes int) time.Duration {
	part := l.worst(set)
	if part == 0 {
		part = l.worst(anySet)
	}
	plain := float64(formula(nodes))
	if part == 0 {
		return time.Duration(plain)
	}
	part = part * (100 + leadMarginPercent) / 100
	return time.Duration(min(max(part, leadFactorMin), leadFactorMax) * plain)
}

// worst returns the largest part of the formula that the last samples of a set took.
func (l *leads) worst(set string) float64 {
	if part, known := l.slowest[set]; known {
		return part
	}
	part, n := 0.0, 0
	for _, s := range l.samples {
		if n == leadSamplesMax {
			break
		}
		if set == anySet || s.recipes == set {
			part = max(part, float64(s.took)/float64(formula(s.nodes)))
			n++
		}
	}
	if l.slowest == nil || len(l.slowest) >= recipesCachedMax {
		l.slowest = map[string]float64{}
	}
	l.slowest[set] = part
	return part
}

// imagesWaitMax is how long the images phase takes when all images are there.
const imagesWaitMax = 10 * time.Second

func imagesBuilt(r model.Reservation) bool {
	return slices.ContainsFunc(r.Phases, func(p api.Phase) bool {
		return p.Name == "images" && p.End != nil && p.End.Sub(p.Start) > imagesWaitMax
	})
}
