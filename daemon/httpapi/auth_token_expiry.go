package httpapi

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var tokenExpiring = gauge("vcn_token_expiring", "1 while a token of the site expires soon or has expired, and is neither replaced nor revoked.", "token")

// siteTokens returns the tokens that are of no project, by their ends.
func siteTokens(v *fsm.View) []model.Token {
	all := slices.DeleteFunc(v.Tokens(), func(k model.Token) bool { return k.Project != "" })
	slices.SortStableFunc(all, func(a, b model.Token) int { return a.Expires.Compare(b.Expires) })
	return all
}

// tokens adds a sample for each token of the site that gets a warning.
func (f *families) tokens(v *fsm.View, now time.Time) {
	for _, k := range siteTokens(v) {
		if v.NeedsReplacing(&k, now) {
			f.add(tokenExpiring, 1, k.ID)
		} else if k.WarnAhead() > 0 {
			f.add(tokenExpiring, 0, k.ID)
		}
	}
}

// expiryWarning tells a caller that their token expires soon. Otherwise it is empty.
func expiryWarning(v *fsm.View, who caller.Caller, now time.Time) string {
	k, ok := v.TokenByID(who.Token)
	if !ok || !k.ExpiresSoon(now) {
		return ""
	}
	how := k.Shown().HowToReplace()
	if next := v.Replacement(&k); next != "" {
		how = "use the token " + next + ", which was made to replace it"
	}
	return "this token expires at " + k.Expires.Format(time.RFC3339) + "; " + how
}

// siteTokenFinding says that tokens of the site need replacing. Every project may read its problem and its remedy, so
// only its things name tokens.
//
// Findings of the kind warning:
//   - "no operator's token is valid", "the last operator's token ends": All operator tokens have expired, or will
//     expire soon.
//   - "to replace, or to revoke": The listed tokens of the site will expire soon, or have expired, and have no
//     replacement.
func siteTokenFinding(v *fsm.View, now time.Time) (f api.Finding, found bool) {
	var last time.Time
	var things []api.Text
	for _, k := range siteTokens(v) {
		if k.Operates() {
			last = k.Expires
		}
		if shown := k.Shown(); v.NeedsReplacing(&k, now) {
			things = append(things, api.Textf("%s, until %s: %s", shown.Summary(), k.Expires, api.Verbatim("%s", shown.ReplaceCommand())))
		}
	}
	f = api.Finding{Kind: api.FindingWarning}.WithThings(things)
	switch _, made := v.Meta(); {
	case !made:
	case !last.After(now):
		f = f.WithProblem("no operator's token is valid; root on a voter makes one: %s", api.Verbatim("vcnd token"))
	case last.Sub(now) <= model.TokenWarnAheadMax:
		f = f.WithProblem("the last operator's token ends at %s; make another: %s", last, api.Verbatim("vcnctl token create --kind operator"))
	case len(f.Things) > 0:
		f = f.WithProblem("the site has %s to replace, or to revoke if unused; %s tells an operator which, and how",
			wording.Count(len(f.Things), "token"), api.Verbatim("vcnctl doctor"))
	}
	return f, f.Problem != ""
}
