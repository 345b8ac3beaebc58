package people

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
)

// remainderTexts say of each kind what remains, and how to end it.
var remainderTexts = map[string]struct{ words, command string }{
	"home":    {"their home stays. To give it to somebody else", "vcnctl volume hand-over OF --to PERSON --project PROJECT"},
	"volume":  {"their volume stays. To give it to somebody else", "vcnctl volume hand-over OF --to PERSON --project PROJECT"},
	"cluster": {"their cluster stays (NAMES). End it, or give it to somebody else", "vcnctl hand-over OF --to PERSON --project PROJECT"},
	"series":  {"their series stays booked (NAMES). Cancel it, or give it to somebody else", "vcnctl hand-over OF --to PERSON --project PROJECT"},
	"orphans": {"what they own stays listed for the managers until it is handed over", "vcnctl member orphans --project PROJECT"},

	"cancelled":     {"their runs that have not begun are cancelled (NAMES)", ""},
	"run":           {"this run is not theirs and stays (NAMES), but it needs their account. To end it", "vcnctl release OF --project PROJECT"},
	"runs":          {"these runs are not theirs and stay booked (NAMES), but fail without their account. To end them", "vcnctl series cancel OF --project PROJECT"},
	"token-cluster": {"a token of theirs booked this cluster (NAMES), so it belongs to the project and stays. To end it", "vcnctl release OF --project PROJECT"},
	"token-series":  {"a token of theirs booked this series (NAMES), so it belongs to the project and stays. To end it", "vcnctl series cancel OF --project PROJECT"},

	"manager": {"the project has no other manager. Name one", "vcnctl member add WHO --role manager --project PROJECT"},

	"keys":     {"these accounts have a key of theirs (NAMES). Give each other keys, or remove it", "vcnctl user remove OF ACCOUNT --project PROJECT"},
	"accounts": {"accounts that may be theirs, or have a key of theirs, stay (NAMES). To remove one", "vcnctl user remove OF ACCOUNT --project PROJECT"},
	"links":    {"they may have read the personal links (NAMES). Replace them", "vcnctl user links OF ACCOUNT --replace --project PROJECT"},
	"codes":    {"they may know the one-time codes (NAMES). End them", "vcnctl user remove OF ACCOUNT --project PROJECT"},
	"notify":   {"its messages may go to them. Check where they go", "vcnctl show OF --project PROJECT"},
	"root":     {"if they were root there, what they have set up stays. If you do not trust them, install the cluster anew", ""},
	"tokens":   {"they may know tokens that others made (NAMES). End them", "vcnctl token revoke ID"},
	"invited":  {"they may have kept the login of people whom a manager invited (NAMES). End it", "vcnctl member invite NAME --again --project PROJECT"},
}

// remainderNamesMax bounds the names in the text of a remainder.
const remainderNamesMax = 8

// remainders returns the ways into a project that a former member may still have.
func remainders(v *fsm.View, project string, was fsm.Standing) (out []api.Leftover) {
	p, found := was.Person, map[[2]string][]string{}
	note := func(of, kind string, names ...string) {
		found[[2]string{of, kind}] = append(found[[2]string{of, kind}], names...)
	}
	theirs := func(mail string) bool { return mail != "" && strings.EqualFold(mail, p.Mail) }
	checked := map[string][]api.User{} // by course; its dates usually have the same accounts
	for r := range v.EachReservation() {
		if r.Project != project || !r.Live() || r.IsFileAccess() {
			continue
		}
		course := v.CourseName(r.Course())
		_, unchecked := fsm.DifferingAccounts(checked[r.Course()], r.Spec.Users)
		checked[r.Course()] = r.Spec.Users
		for _, u := range unchecked {
			// Owners, co-owners and managers can read links, and put keys into accounts that follow no profile. Up to
			// release 0.6 every member could. The state does not record who had these rights, so all clusters count.
			if !u.HasProfileKeys() && u.Member != p.ID && (u.Admin || u.Person == api.Identity{} || theirs(u.Person.Mail) || u.SharesKey(api.User{Keys: p.Keys})) {
				note(course, "accounts", u.Name)
			}
			if l, _ := v.Link(r.Course(), u.Name); l.Code != "" && u.Member != p.ID {
				note(course, "links", u.Name)
			}
		}
		for _, k := range r.Codes {
			note(r.Name, "codes", k.Account)
		}
		if n := r.Spec.Notify; n != nil && *n != (api.Notify{}) && (r.Owner == p.ID || theirs(n.Mail)) {
			note(course, "notify")
		}
		if r.Placed() {
			note(course, "root")
		}
	}
	for _, k := range v.Tokens() {
		if k.Project == project && k.Kind == api.TokenProject {
			note(project, "tokens", k.ID)
		}
	}
	for _, s := range v.Roster(project) {
		if roleEver(was) == api.RoleManager && s.Person.Only != "" && s.Person.ID != p.ID {
			note(project, "invited", s.Person.Shown())
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(found), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		out = append(out, remainder(at[1], project, at[0], slices.Compact(slices.Sorted(slices.Values(found[at])))))
	}
	return out
}

func remainder(kind, project, of string, names []string) api.Leftover {
	left := describeRemainder(kind, project, of, someNames(names))
	left.Names = names
	return left
}

// describeRemainder returns a leftover with its text, in which details replace NAMES.
func describeRemainder(kind, project, of, details string) api.Leftover {
	fill, text := strings.NewReplacer("NAMES", details, "OF", of, "PROJECT", project).Replace, remainderTexts[kind]
	left := api.Leftover{Kind: kind, Project: project, Of: of}
	left.Text, left.Parts = api.JoinTexts(": ", api.Words(of), api.Words(fill(text.words)), api.Verbatim("%s", fill(text.command))).Fields()
	return left
}

func someNames(names []string) string {
	text := strings.Join(names[:min(len(names), remainderNamesMax)], ", ")
	if more := len(names) - remainderNamesMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
