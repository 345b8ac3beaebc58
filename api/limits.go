package api

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// Unlimited is the text of a limit that is not set.
const Unlimited = "unlimited"

// Usual is the text of a period's limit that is that of all other times.
const Usual = "usual"

// Limits are the quota and the budgets of a project.
type Limits struct {
	Quota   Quota    `json:"quota,omitzero"`
	Budgets []Budget `json:"budgets,omitempty"`
	// Only the default for new projects has rules.
	Reach     []string `json:"reach,omitzero" doc:"what the clusters of a new project may connect to, written as in a project. Left out: the rules stay"`
	ReachFrom []string `json:"reachFrom,omitzero" doc:"who may connect to their frontends. Left out: the rules stay"`
}

// Validate checks the limits.
func (l Limits) Validate() []FieldError {
	var c checker
	l.Quota.validate(&c, "quota")
	c.budgets("budgets", l.Budgets)
	c.projectReach("reach", l.Reach)
	c.projectReach("reachFrom", l.ReachFrom)
	return c.errs
}

// LimitsText has changes of limits as people type them, in flags or in a form. An empty text
// changes nothing, and Unlimited removes a limit.
type LimitsText struct {
	Cores, Memory, Storage, Clusters, Longest, Ahead string
	// Devices replaces the limits of all pools.
	Devices string
	// Period names the period that the amounts are for; empty: all other times.
	Period, From, Until string
	RemovePeriod        string
	// Budgets replace all budgets.
	Budgets []string
}

// Text returns the limits outside periods as people type them.
func (l Limits) Text() LimitsText {
	q := l.Quota
	t := LimitsText{Cores: limitText(q.Cores, strconv.Itoa), Memory: limitText(q.Memory, Quantity.String), Storage: limitText(q.Storage, Quantity.String),
		Clusters: limitText(q.Clusters, strconv.Itoa), Longest: q.Longest, Ahead: q.Ahead, Devices: string(q.Devices)}
	for _, text := range []*string{&t.Longest, &t.Ahead, &t.Devices} {
		if *text == "" {
			*text = Unlimited
		}
	}
	for _, b := range l.Budgets {
		t.Budgets = append(t.Budgets, b.String())
	}
	if t.Budgets == nil {
		t.Budgets = []string{Unlimited}
	}
	return t
}

func limitText[T any](limit *T, text func(T) string) string {
	if limit == nil {
		return Unlimited
	}
	return text(*limit)
}

// Summary names the amounts that a period sets, such as "256 cores, 1TiB of memory".
func (p QuotaPeriod) Summary() Text {
	return JoinTexts(", ", amountText(p.Cores, quotaCountMax, Number, "cores"), amountText(p.Memory, quotaBytesMax, Quantity.Text, "of memory"),
		amountText(p.Storage, quotaBytesMax, Quantity.Text, "of storage"), amountText(p.Clusters, quotaCountMax, Number, "clusters"), p.devicesText())
}

func (p QuotaPeriod) devicesText() Text {
	if p.Devices == "" {
		return nil
	}
	return Words(p.Devices.Text())
}

func amountText[T comparable](n *T, none T, text func(T) Text, of string) Text {
	if n == nil {
		return nil
	} else if *n == none {
		return Words(Unlimited + " " + strings.TrimPrefix(of, "of "))
	}
	return Textf("%s %s", text(*n), of)
}

// With returns the limits with the changes made. The errors name the fields of LimitsText, in the
// spelling of flags.
func (l Limits) With(t LimitsText) (Limits, []FieldError) {
	var c checker
	q := &l.Quota
	q.Periods = slices.Clone(q.Periods)
	if t.RemovePeriod != "" {
		had := len(q.Periods)
		if q.Periods = slices.DeleteFunc(q.Periods, func(p QuotaPeriod) bool { return p.Name == t.RemovePeriod }); len(q.Periods) == had {
			c.bad("remove-period", t.RemovePeriod, "the name of one of the quota's periods")
		}
	}
	cores, memory, storage, clusters, devices := &q.Cores, &q.Memory, &q.Storage, &q.Clusters, &q.Devices
	var anyCount *int // what Unlimited sets
	var anySize *Quantity
	if t.Period != "" {
		anyCount, anySize = new(quotaCountMax), new(Quantity(quotaBytesMax))
		if t.Devices == Usual {
			t.Devices = Unlimited // the period names no pool
		} else if t.Devices == Unlimited && q.Devices != "" {
			c.bad("devices", t.Devices, "a number for each pool, or "+Usual+" for "+string(q.Devices))
		}
		if t.Budgets != nil {
			c.bad("budget", strings.Join(t.Budgets, ", "), wantNoPeriod)
		}
		p := q.periodNamed(t)
		cores, memory, storage, clusters, devices = &p.Cores, &p.Memory, &p.Storage, &p.Clusters, &p.Devices
	} else if t.From != "" || t.Until != "" {
		c.bad("period", "", "the name of the period that from and until are for")
	}
	setLimit(&c, "cores", t.Cores, cores, anyCount, strconv.Atoi, "a whole number")
	setLimit(&c, "memory", t.Memory, memory, anySize, ParseSize, "a size, such as 256GiB")
	setLimit(&c, "storage", t.Storage, storage, anySize, ParseSize, "a size, such as 2TiB")
	setLimit(&c, "clusters", t.Clusters, clusters, anyCount, strconv.Atoi, "a whole number")
	c.setDevices(t.Devices, devices)
	c.setLength("longest", t.Longest, t.Period, &q.Longest)
	c.setLength("ahead", t.Ahead, t.Period, &q.Ahead)
	if t.Budgets != nil {
		l.Budgets = c.readBudgets(t.Budgets)
	}
	if len(c.errs) > 0 {
		return l, c.errs
	}
	errs := l.Validate()
	for i, e := range errs {
		errs[i].Field = e.Field[strings.LastIndex(e.Field, ".")+1:]
		if strings.HasPrefix(e.Field, "budgets") {
			errs[i].Field = "budget"
		} else if errs[i].Field == "name" || strings.HasPrefix(errs[i].Field, "periods") {
			errs[i].Field = "period"
		}
	}
	return l, errs
}

// periodNamed returns the period that t names, with t's dates. It adds the period if it is new.
func (q *Quota) periodNamed(t LimitsText) *QuotaPeriod {
	i := slices.IndexFunc(q.Periods, func(p QuotaPeriod) bool { return p.Name == t.Period })
	if i < 0 {
		i, q.Periods = len(q.Periods), append(q.Periods, QuotaPeriod{Name: t.Period})
	}
	p := &q.Periods[i]
	if t.From != "" {
		p.From = normalPeriodTime(t.From)
	}
	if t.Until != "" {
		p.Until = normalPeriodTime(t.Until)
	}
	return p
}

func setLimit[T any](c *checker, field, text string, limit **T, unlimited *T, parse func(string) (T, error), want string) {
	switch value, err := parse(text); {
	case text == "":
	case text == Unlimited:
		*limit = unlimited
	case text == Usual && unlimited != nil:
		*limit = nil
	case err != nil:
		c.bad(field, text, want+", or "+Unlimited)
	default:
		*limit = &value
	}
}

func (c *checker) setDevices(text string, limits *Devices) {
	switch d, err := ParseDevices(text); {
	case text == "":
	case text == Unlimited:
		*limits = ""
	case err != nil || strings.Count(text, "=") != strings.Count(string(d), "="):
		c.bad("devices", text, "pools with numbers, each once, such as a100=4,h100=0, or "+Unlimited)
	default:
		*limits = d
	}
}

const wantNoPeriod = "no period beside it: this limit holds at all times"

func (c *checker) setLength(field, text, period string, length *string) {
	switch {
	case text == "":
	case period != "":
		c.bad(field, text, wantNoPeriod)
	case text == Unlimited:
		*length = ""
	default:
		*length = NormalLength(text)
	}
}

func (c *checker) readBudgets(texts []string) []Budget {
	budgets := []Budget{}
	if slices.Equal(texts, []string{Unlimited}) {
		return budgets
	}
	for _, text := range texts {
		b, err := ParseBudget(text)
		if wrong, ok := errors.AsType[FieldError](err); ok {
			c.bad("budget", text, wrong.Want)
		} else if err != nil {
			c.bad("budget", text, err.Error())
		}
		budgets = append(budgets, b)
	}
	return budgets
}
