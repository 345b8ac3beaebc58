package doctor

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
)

const troubleRecovery = "in recovery"

// Recovery returns the recovery that is under way, if any, with the causes that the hosts gossip.
func Recovery(v *fsm.View, members map[string]Member) (api.Recovery, bool) {
	r, ok := v.Recovery()
	if !ok {
		return r, false
	}
	for _, h := range v.Machines() {
		m := members[h.ID]
		lacks := slices.Contains(r.Awaited, h.Name) || slices.Contains(r.Absent, h.Name)
		cannotSee := m.Blind || m.Vitals.Unobserved != ""
		if lacks && cannotSee && !m.Away {
			r.Causes = append(r.Causes, h.Name+": "+unobserved(m.Vitals))
		}
	}
	slices.Sort(r.Causes)
	return r, true
}

// recovery tells of a restored state that is not merged yet: whom it waits for, what differs, and what --fix will do.
//
// Findings of the kind kept:
//   - "the control state was restored from": The site is in recovery. Clusters continue to run, but nothing can be
//     booked or changed. Read the findings of the kind `recovery` before you end the recovery with `vcnctl doctor
//     --fix`.
//
// Findings of the kind recovery:
//   - "cannot answer the recovery": The listed hosts are up, but cannot see their nodes, for example because libvirtd
//     does not run. Such a host gives no answer, because the merge would treat its nodes as stopped.
//   - "the recovery waits for the answer of": The listed hosts are up, and have not yet reported what they know. That
//     normally takes some seconds.
//   - "the recovery lacks the answer of": The listed hosts are down. They may know of changes that the restored state
//     lacks, so start them if you can.
//   - "the hosts know of": The hosts have reported differences from the restored state. Each line says what `vcnctl
//     doctor --fix` will do.
//   - "the merge turns these defaults on": The snapshot was saved before the site was upgraded. The merge changes the
//     listed settings of the policy, as an upgrade does.
//   - If the recovery cannot continue, a finding says why.
func (e *exam) recovery(r api.Recovery) {
	e.Trouble = cmp.Or(e.Trouble, troubleRecovery)
	e.warn(api.Finding{Kind: api.FindingKept, Fixable: true,
		Problem: "the control state was restored from " + utc(r.From) + ": clusters run on, but hosts start and remove nothing, and nothing can be booked or changed"}.
		WithRemedy("%s", recoveryRemedy(r)))
	if r.Problem != "" {
		e.find(api.Finding{Kind: api.FindingRecovery, Problem: r.Problem}.
			WithRemedy("mend the cause, or save a bug report: %s", api.Verbatim("vcnctl doctor --report FILE")))
	}
	if len(r.Causes) > 0 {
		e.find(api.Finding{Kind: api.FindingRecovery, Things: r.Causes, Problem: wording.Count(len(r.Causes), "host") + " cannot answer the recovery",
			Remedy: "mend the cause there; the host then answers by itself. Else switch the machine off, because nodes may still run on it"})
	}
	if len(r.Awaited) > 0 {
		e.find(api.Finding{Kind: api.FindingRecovery, Things: r.Awaited, Problem: "the recovery waits for the answer of " + wording.Count(len(r.Awaited), "host"),
			Remedy: "that takes some seconds, unless a host cannot answer. Then read its log, or switch it off"})
	}
	if len(r.Absent) > 0 {
		e.find(api.Finding{Kind: api.FindingRecovery, Things: r.Absent, Problem: "the recovery lacks the answer of " + wording.Count(len(r.Absent), "host") + " that cannot be reached"}.
			WithRemedy("start vcnd there, or switch the machine off: %s goes on without what it knows, and starts its nodes elsewhere", api.Verbatim("--fix")))
	}
	if n := len(r.Differences) + r.MoreDifferences; n > 0 {
		e.find(api.Finding{Kind: api.FindingRecovery, Problem: "the hosts know of " + wording.Count(n, "difference") + " from the restored state"}.
			WithThings(differenceTexts(r)).
			WithRemedy("%s does what each line says. It removes no data volume and no homes", api.Verbatim("--fix")))
	}
	var defaults []api.Text
	for _, c := range e.View.DefaultsAtMerge() {
		defaults = append(defaults, api.Textf("%s %s → %s", api.Verbatim("%s", c.Field), c.From, c.To))
	}
	if len(defaults) > 0 {
		e.find(api.Finding{Kind: api.FindingRecovery, Problem: "an earlier release has saved the restored state, so the merge turns these defaults on"}.
			WithThings(defaults).
			WithRemedy("change them afterwards with %s. If a project's data must not reach the repository, run now: %s", api.Verbatim("vcnctl policy set"), api.Verbatim("vcnctl project change NAME --site-backups off")))
	}
}

// differenceTexts returns the stored lines of a recovery, with their commands as code.
func differenceTexts(r api.Recovery) (texts []api.Text) {
	for _, line := range r.Lines() {
		texts = append(texts, api.Stored(line).With(api.Verbatim("vcnctl doctor --fix"), api.Verbatim("vcnctl volume adopt"), api.Verbatim("vcnctl volume discard"),
			api.Verbatim("vcnctl host forget")))
	}
	return texts
}

func recoveryRemedy(r api.Recovery) api.Text {
	if r.AllowedBy != "" {
		return api.Textf("an operator has allowed the merge. It begins when each host has answered or counts as dead; repeat %s if another host has gone down since", api.Verbatim("vcnctl doctor --fix"))
	}
	return api.Textf("an operator reads %s, and merges what the hosts know with %s", api.Verbatim("vcnctl doctor"), api.Verbatim("vcnctl doctor --fix"))
}
