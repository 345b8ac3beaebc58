package slurmqueue

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
)

// budget is what is left of a license, or of a limit on running jobs.
type budget struct {
	free   int
	reason string // of a job that finds too little
}

// claim is what one job takes of a budget.
type claim struct {
	*budget
	amount int
}

// limits has the limits of Slurm's accounting, and how much of each is used.
type limits struct {
	qos          map[string]*qos
	associations map[string]*holder // by id
}

// holder is a QOS, an association, or a user's or account's part of a QOS.
type holder struct {
	name    string // for people
	fields  record
	budgets map[string]map[string]*budget // by field and TRES
}

type qos struct {
	*holder
	users, accounts map[string]*holder // by uid, and by name
	overPartition   bool               // its limits go before those of a partition's QOS
}

// measure is what a limit counts.
type measure int

const (
	countsJobs measure = iota
	countsTRES
	countsTRESOfNode
	countsMinutes
	countsTRESMinutes
	// countsPastUse is for a limit that stops jobs only once it is used up.
	countsPastUse
)

// rule is a kind of limit. A QOS that sets it overrides later QOS and all associations.
type rule struct {
	name                 string // as in sacctmgr
	ofQOS, ofAssociation string // the fields of "scontrol show assoc_mgr"
	measure
	perJob bool
}

var rules = []rule{
	{"MaxWall", "MaxWallPJ", "MaxWallPJ", countsMinutes, true},
	{"MaxTRESPerJob", "MaxTRESPJ", "MaxTRESPJ", countsTRES, true},
	{"MaxTRESPerNode", "MaxTRESPN", "MaxTRESPN", countsTRESOfNode, true},
	{"MaxTRESMinsPerJob", "MaxTRESMinsPJ", "MaxTRESMinsPJ", countsTRESMinutes, true},
	{"MaxJobs", "MaxJobsPU", "MaxJobs", countsJobs, false},
	{"MaxJobsPerAccount", "MaxJobsPA", "", countsJobs, false},
	{"MaxTRESPerUser", "MaxTRESPU", "", countsTRES, false},
	{"MaxTRESPerAccount", "MaxTRESPA", "", countsTRES, false},
	{"MaxTRESRunMinsPerUser", "MaxTRESRunMinsPU", "", countsTRESMinutes, false},
	{"MaxTRESRunMinsPerAccount", "MaxTRESRunMinsPA", "", countsTRESMinutes, false},
	{"GrpJobs", "GrpJobs", "GrpJobs", countsJobs, false},
	{"GrpTRES", "GrpTRES", "GrpTRES", countsTRES, false},
	{"GrpTRESRunMins", "GrpTRESRunMins", "GrpTRESRunMins", countsTRESMinutes, false},
	{"GrpTRESMins", "GrpTRESMins", "GrpTRESMins", countsPastUse, false},
	{"GrpWall", "GrpWall", "GrpWall", countsPastUse, false},
}

// reHolder finds the parts of a QOS: physics={...} for an account, and ada(2001)={...} for a user.
var reHolder = lazyregexp.New(`([^ =(]+)(?:\(([0-9]+)\))?=\{([^}]*)\}`)

func parseLimits(text string) limits {
	l := limits{qos: map[string]*qos{}, associations: map[string]*holder{}}
	records(text, func(kind, line string) {
		switch kind {
		case "ClusterName":
			r := parseRecord(line)
			name := "the Slurm account " + r["Account"]
			if user, _ := cutParentheses(r["UserName"]); user != "" {
				name = "the user " + user
			}
			l.associations[r["ID"]] = &holder{name: name, fields: r}
		case "QOS":
			own, parts, _ := strings.Cut(line, "Account Limits")
			r := parseRecord(own)
			name, _ := cutParentheses(r[kind])
			q := &qos{holder: &holder{name: "the QOS " + name, fields: r}, users: map[string]*holder{}, accounts: map[string]*holder{}}
			for _, m := range reHolder.FindAllStringSubmatch(parts, -1) {
				if h := (&holder{name: q.name, fields: parseRecord(m[3])}); m[2] != "" {
					q.users[m[2]] = h
				} else {
					q.accounts[m[1]] = h
				}
			}
			l.qos[name] = q
		}
	})
	return l
}

// addFlags reads lines NAME|FLAGS.
func (l limits) addFlags(text string) {
	for line := range strings.Lines(text) {
		if name, flags, _ := strings.Cut(line, "|"); l.qos[name] != nil {
			l.qos[name].overPartition = strings.Contains(flags, "OverPartQOS")
		}
	}
}

// cutParentheses splits A(B).
func cutParentheses(text string) (before, inside string) {
	before, inside, _ = strings.Cut(strings.TrimSuffix(text, ")"), "(")
	return before, inside
}

// budgetsOf returns the limits that are set in a field, by TRES. The field is LIMIT(USED), or a list of TRES=LIMIT(USED).
func (h *holder) budgetsOf(field string, r rule) map[string]*budget {
	if known, ok := h.budgets[field]; ok || h.fields[field] == "" {
		return known
	}
	budgets := map[string]*budget{}
	for _, one := range list(h.fields[field]) {
		tres, amounts, hasTRES := strings.Cut(one, "=")
		if !hasTRES {
			tres, amounts = "", one
		}
		most, used := cutParentheses(amounts)
		limit, err := strconv.Atoi(most)
		if err != nil { // N: no limit
			continue
		}
		setting := r.name + "=" + strings.TrimPrefix(tres+"="+most, "=")
		reason := fmt.Sprintf("it would exceed the limit %s of %s", setting, h.name)
		if r.perJob {
			reason = fmt.Sprintf("it asks for more than the limit %s of %s allows", setting, h.name)
		}
		whole, _, _ := strings.Cut(used, ".")
		budgets[tres] = &budget{free: limit - number(whole), reason: reason}
	}
	if h.budgets == nil {
		h.budgets = map[string]map[string]*budget{}
	}
	h.budgets[field] = budgets
	return budgets
}

// lineage returns an association and its ancestors.
func (l limits) lineage(id string) (all []*holder) {
	for h := l.associations[id]; h != nil && !slices.Contains(all, h); h = l.associations[id] {
		all = append(all, h)
		_, id = cutParentheses(h.fields["ParentAccount"])
		if id == "" { // that of a user names no parent
			id = l.accountID(h)
		}
	}
	return all
}

// accountID returns the id of the association of a user's account.
func (l limits) accountID(user *holder) string {
	for id, h := range l.associations {
		if h.fields["UserName"] == "" && h.fields["Account"] == user.fields["Account"] {
			return id
		}
	}
	return ""
}

// accountsOf returns the Slurm account of an association, and those above it.
func (l limits) accountsOf(id string) (accounts []string) {
	for _, h := range l.lineage(id) {
		accounts = append(accounts, h.fields["Account"])
	}
	return accounts
}

// qosHolders returns the holders of a job's two QOS, those that take precedence first.
func (l limits) qosHolders(r *request, p partition, account string) (all []*holder) {
	both := []*qos{l.qos[p.qos], l.qos[r.qos]}
	if own := l.qos[r.qos]; own != nil && own.overPartition {
		slices.Reverse(both)
	}
	for _, q := range both {
		if q != nil {
			all = append(all, q.holder, q.users[r.uid], q.accounts[account])
		}
	}
	return slices.DeleteFunc(all, func(h *holder) bool { return h == nil })
}

// usage is what a job would use, by TRES.
type usage struct {
	total, ofNode map[string]int
	minutes       int
}

func (u usage) amount(m measure, tres string) int {
	switch m {
	case countsTRES:
		return u.total[tres]
	case countsTRESOfNode:
		return u.ofNode[tres]
	case countsMinutes:
		return u.minutes
	case countsTRESMinutes:
		return u.total[tres] * u.minutes
	case countsPastUse:
		if tres != "" {
			return min(u.total[tres], 1)
		}
	}
	return 1
}

// limitClaims returns what a job takes of the limits that apply to it in a partition, or why it can never start there.
func (s *Snapshot) limitClaims(r *request, p partition, u usage) (claims []claim, obstacle string) {
	lineage := s.limits.lineage(r.association)
	if !s.enforces("limits") || len(lineage) == 0 {
		return nil, ""
	}
	holders := s.limits.qosHolders(r, p, lineage[0].fields["Account"])
	for _, rule := range rules {
		if rule.name == "GrpTRESMins" && s.enforces("safe") {
			rule.measure = countsTRESMinutes
		}
		for _, c := range rule.claims(holders, lineage, u) {
			if !rule.perJob && rule.measure != countsPastUse {
				claims = append(claims, c)
			} else if c.amount > c.free {
				return nil, c.reason
			}
		}
	}
	return claims, ""
}

func (r rule) claims(qosHolders, lineage []*holder, u usage) (claims []claim) {
	overridden := map[string]bool{}
	add := func(h *holder, field string, overrides bool) {
		budgets := h.budgetsOf(field, r)
		for _, tres := range slices.Sorted(maps.Keys(budgets)) {
			if amount := u.amount(r.measure, tres); amount > 0 && !overridden[tres] {
				claims = append(claims, claim{budgets[tres], amount})
			}
			overridden[tres] = overridden[tres] || overrides
		}
	}
	for _, h := range qosHolders {
		add(h, r.ofQOS, true)
	}
	if !strings.HasPrefix(r.ofAssociation, "Grp") { // an association has inherited the other limits of its ancestors
		lineage = lineage[:1]
	}
	for _, h := range lineage {
		add(h, r.ofAssociation, false)
	}
	return claims
}
