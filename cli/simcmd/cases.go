package simcmd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/simulate"
)

// simulateCase is one column of the answer: hosts, and a policy of asking for them.
type simulateCase struct {
	name   string
	hosts  []simulate.Host // nil: those there are
	scale  float64         // how many times the hosts
	add    []simulate.Host
	policy simulate.Policy
	mode   simulate.Clusters

	extraFor time.Duration
	keepFree int // percent
	weights  map[string]int
}

// allHosts returns the hosts of a case, scaled, and those it adds.
func (c *simulateCase) allHosts() ([]simulate.Host, error) {
	hosts := c.hosts
	if c.scale != 1 {
		var err error
		if hosts, err = simulate.Scale(hosts, c.scale); err != nil {
			return nil, err
		}
	}
	return slices.Concat(hosts, c.add), nil
}

// simulateCases returns what the flags say: which requests to replay, and the cases.
func simulateCases(a *app.App, f simulateFlags, set *pflag.FlagSet) (o simulate.TraceOptions, cases []simulateCase, err error) {
	o = simulate.TraceOptions{CPUsPerWorker: f.cpus, Memory: f.memory, JobsMax: f.jobs, Wait: f.wait, Lead: f.lead}
	if f.trace != "" && !set.Changed("lead") {
		o.Lead = simulateTraceLead
	}
	errs := f.wrong(set)
	zone, err := a.NamedZone(f.zone)
	if err == nil {
		o.From, err = app.Moment("--from", f.from, zone)
	}
	if err == nil {
		o.Until, err = app.Moment("--until", f.until, zone)
	}
	if err != nil {
		return o, nil, err
	}
	if len(errs) == 0 {
		cases, errs, err = readCases(a, f)
	}
	if i := slices.IndexFunc(cases, func(c simulateCase) bool { return c.mode != simulate.ClustersPerJob }); i >= 0 && f.trace == "" {
		errs = append(errs, api.FieldError{Field: "--clusters", Value: string(cases[i].mode), Want: "--trace beside it"})
	}
	if len(errs) > 0 {
		return o, nil, app.Usage("invalid simulation", "Try: vcnctl simulate --help", errs...)
	}
	return o, cases, err
}

// wrong returns what is wrong with the flags that are the same for all cases.
func (f *simulateFlags) wrong(set *pflag.FlagSet) (errs []api.FieldError) {
	bad := func(flag, value, want string) {
		errs = append(errs, api.FieldError{Field: "--" + flag, Value: value, Want: want})
	}
	if f.trace == "" {
		for _, name := range []string{"cpus-per-worker", "memory", "jobs", "weights", "extra-for", "keep-free"} {
			if set.Changed(name) {
				bad(name, set.Lookup(name).Value.String(), "--trace beside it")
			}
		}
	}
	if f.wait > simulate.WaitMax {
		bad("wait", api.FormatDuration(f.wait), "0s to 1y, such as 2d")
	}
	if f.lead > simulate.LeadMax {
		bad("lead", api.FormatDuration(f.lead), "1s to 1d, such as 2m")
	}
	if f.cpus < 1 || f.cpus > api.CPUsMax {
		bad("cpus-per-worker", fmt.Sprint(f.cpus), fmt.Sprintf("1 to %d", api.CPUsMax))
	}
	if f.jobs < 0 || f.jobs > simulate.RequestsMax {
		bad("jobs", fmt.Sprint(f.jobs), fmt.Sprintf("1 to %d", simulate.RequestsMax))
	}
	if f.memory != 0 && (f.memory < api.MemoryMin || f.memory > api.MemoryMax) {
		bad("memory", f.memory.String(), fmt.Sprintf("%s to %s", api.MemoryMin, api.MemoryMax))
	}
	if len(f.compare) >= simulateCasesMax {
		bad("compare", fmt.Sprintf("%d of them", len(f.compare)), fmt.Sprintf("at most %d", simulateCasesMax-1))
	}
	return errs
}

// readCases makes the first case of the flags, and one more of each --compare.
func readCases(a *app.App, f simulateFlags) (cases []simulateCase, errs []api.FieldError, err error) {
	base := simulateCase{name: f.policy}
	if f.scale != 1 {
		base.name += fmt.Sprintf(";scale=%v", f.scale)
	}
	if f.clusters != string(simulate.ClustersPerJob) {
		base.name += ";clusters=" + f.clusters
	}
	terms := []string{fmt.Sprintf("scale=%v", f.scale), "policy=" + f.policy, "clusters=" + f.clusters,
		"weights=" + f.weights, "extra-for=" + f.extraFor, "keep-free=" + f.keepFree}
	if f.hosts != "" {
		terms = append(terms, "hosts="+f.hosts)
	}
	for _, t := range f.add {
		terms = append(terms, "add="+t)
	}
	for _, t := range terms {
		flag, _, _ := strings.Cut(t, "=")
		if wrong, err := readTerm(a, &base, t); wrong != nil || err != nil {
			return nil, inField(errs, "--"+flag, wrong), err
		}
	}
	cases = []simulateCase{base}
	for _, text := range f.compare {
		c := base
		c.name = text
		for t := range strings.SplitSeq(text, ";") {
			wrong, err := readTerm(a, &c, strings.TrimSpace(t))
			if err != nil {
				return nil, errs, err
			}
			errs = inField(errs, "--compare", wrong)
		}
		cases = append(cases, c)
	}
	return cases, errs, nil
}

// inField appends what is wrong, if anything is, under the name of its flag.
func inField(errs []api.FieldError, flag string, wrong *api.FieldError) []api.FieldError {
	if wrong == nil {
		return errs
	}
	return append(errs, api.FieldError{Field: flag, Value: wrong.Value, Want: wrong.Want})
}

// readTerm reads one KEY=VALUE into a case. It returns what is wrong with the term, or an
// error if its file cannot be read.
func readTerm(a *app.App, c *simulateCase, term string) (wrong *api.FieldError, err error) {
	key, value, _ := strings.Cut(term, "=")
	bad := func(want string) (*api.FieldError, error) { return &api.FieldError{Value: value, Want: want}, nil }
	switch key {
	case "name":
		c.name = value
	case "policy":
		c.policy = simulate.Policy(value)
		if !slices.Contains(simulate.Policies, c.policy) {
			return bad("book, wait or when")
		}
	case "clusters":
		if c.mode = simulate.Clusters(value); !slices.Contains(simulate.ClusterModes, c.mode) {
			return bad(simulate.ClusterModesText)
		}
	case "weights":
		var ok bool
		if c.weights, ok = parseWeights(value); !ok {
			return bad(fmt.Sprintf("groups with whole numbers from 1 to %d, each once, such as group-6=3,group-75=2", api.WeightMax))
		}
	case "extra-for":
		if want := wantOfPolicy(func(p *api.Policy) { p.ExtraFor = value }); want != "" {
			return bad(want)
		}
		c.extraFor, _ = api.ParseDuration(value) // empty: no bound
	case "keep-free":
		if want := wantOfPolicy(func(p *api.Policy) { p.KeepFree = value }); want != "" {
			return bad(want)
		}
		c.keepFree, _ = api.ParsePercent(value) // empty: nothing
	case "scale":
		n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil || !(n > 0 && n <= simulate.ScaleMax) {
			return bad(fmt.Sprintf("a number above 0, at most %d, such as 1.5", simulate.ScaleMax))
		}
		c.scale = n
	case "add":
		h, want := parseSimulateHost(value, len(c.add)+1)
		if want != "" {
			return bad(want)
		}
		c.add = append(slices.Clip(c.add), h) // cases share what is there
	case "hosts":
		c.hosts, err = readHosts(a, value)
		return nil, err
	default:
		return &api.FieldError{Value: term, Want: "policy=, clusters=, weights=, extra-for=, keep-free=, scale=, hosts=, add= or name=, with semicolons between"}, nil
	}
	return nil, nil
}

// wantOfPolicy returns what a site would want in place of a changed field of its policy, or nothing if it is right.
func wantOfPolicy(change func(*api.Policy)) string {
	p := api.DefaultPolicy()
	change(&p)
	if errs := p.Validate(); len(errs) > 0 {
		return errs[0].Want
	}
	return ""
}

// parseWeights reads a list such as group-6=3,group-75=2, which may be empty.
func parseWeights(text string) (weights map[string]int, ok bool) {
	weights = map[string]int{}
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		name, number, _ := strings.Cut(item, "=")
		name = strings.TrimSpace(name)
		weight, _ := strconv.Atoi(strings.TrimSpace(number)) // no number gives 0
		if inRange := weight >= 1 && weight <= api.WeightMax; !inRange || weights[name] != 0 {
			return nil, false
		}
		weights[name] = weight
	}
	return weights, true
}
