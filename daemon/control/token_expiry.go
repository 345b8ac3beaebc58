package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/notice"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// tokensEvery is how often the leader looks for tokens that expire soon. Those of one look share their mails.
	tokensEvery = time.Hour
	// tokensAtOnce bounds the warnings of one look, so that they do not displace all other events.
	tokensAtOnce = 200
)

// warnOfTokens gives each token that expires soon its one warning.
func (c *Control) warnOfTokens(ctx context.Context, v *fsm.View) (Next, error) {
	next, now := Next{Poll: tokensEvery}, c.now()
	due := slices.DeleteFunc(v.Tokens(), func(k model.Token) bool { return k.WarnedIndex != 0 || !v.NeedsReplacing(&k, now) })
	if len(due) == 0 {
		return next, nil
	}
	slices.SortStableFunc(due, func(a, b model.Token) int { return a.Expires.Compare(b.Expires) })
	var cmd fsm.TokensWarn
	for _, k := range due[:min(len(due), tokensAtOnce)] {
		cmd.IDs = append(cmd.IDs, k.ID)
	}
	if _, err := c.apply(ctx, cmd); err != nil {
		return next, fmt.Errorf("warn of tokens that expire: %w", err)
	}
	return next, nil
}

// tokenMessages returns one mail for each person about all tokens of an entry, at that entry's first warning. It leaves
// out the tokens that were revoked or replaced since, or have expired.
func (c *Control) tokenMessages(v *fsm.View, e model.Event) (out []Telling) {
	if e.Kind != fsm.EventTokenExpiring || e.Sub != 0 {
		return nil
	}
	tokensOf := map[string][]api.Token{}
	for _, k := range v.Tokens() {
		if k.WarnedIndex == e.Index && v.ShowToken(&k, c.now()).ExpiresSoon {
			for _, to := range c.holdersOf(v, &k) {
				tokensOf[to] = append(tokensOf[to], k.Shown())
			}
		}
	}
	for i, to := range slices.Sorted(maps.Keys(tokensOf)) {
		out = append(out, Telling{ID: fmt.Sprintf("%s-%d", messageID(e), i), Kind: e.Kind, Time: e.Time, Text: tokenMail(tokensOf[to]), Mail: to})
	}
	return out
}

// holdersOf returns the addresses of those who are to replace a token: the member who made it, or else the managers
// of its project, or else the operators.
func (c *Control) holdersOf(v *fsm.View, k *model.Token) []string {
	if maker, _ := v.Person(k.Maker); notice.Address(&maker) != "" {
		return []string{notice.Address(&maker)}
	}
	if to := addressesOf(notice.Managers(v, k.Project)); len(to) > 0 {
		return to
	}
	return c.operatorAddresses(v)
}

// tokenMail returns the mail about some tokens. Its first line is the subject.
func tokenMail(tokens []api.Token) string {
	slices.SortStableFunc(tokens, func(a, b api.Token) int { return a.Expires.Compare(b.Expires) })
	var b strings.Builder
	fmt.Fprintf(&b, "Replace %s before %s\n\nA program that uses a token is refused once the token has expired.\n",
		wording.Count(len(tokens), "token"), tokens[0].Expires.Format(time.DateOnly))
	for _, t := range tokens {
		fmt.Fprintf(&b, "\nThe %s is valid until %s.\n%s\n", t.Summary(), t.Expires.Format("2006-01-02 15:04 MST"), wording.Capital(t.HowToReplace()))
	}
	b.WriteString("\nGive the new token to the program. The old one works until it expires, or until you run: vcnctl token revoke ID\n" +
		"If nothing uses a token any more, let it expire. vcn sends no second mail about it.")
	return b.String()
}

// checkReplaced returns what is wrong with the token that a request replaces. It says the same of any token of another project.
func checkReplaced(v *fsm.View, req api.TokenRequest) []api.FieldError {
	old, ok := v.TokenByID(req.Replaces)
	if req.Replaces == "" || ok && old.Kind == req.Kind && old.Project == req.Project {
		return nil
	}
	return []api.FieldError{api.WrongField("replaces", req.Replaces,
		api.Textf("the id of a token of the same kind and project%s", api.Hint("vcnctl token list shows them")))}
}
