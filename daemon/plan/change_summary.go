package plan

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/plaintext"
)

// Bounds of the summary of a change.
const (
	summaryFieldsMax = 20
	summaryNamesMax  = 10
	summaryValueMax  = 200 // bytes
)

// summary lists what the change does, for its event. Accounts come first, so that the bound never hides them.
func (w *changePlan) summary() []model.FieldChange {
	out := accountSummary(w.r.Spec.Users, w.cmd.Spec.Users)
	for _, f := range w.fields {
		if strings.HasPrefix(f.Field, "users.") || len(out) == summaryFieldsMax {
			continue
		}
		if f.Field == "notify" { // the path of a webhook is a secret
			f.From, f.To = publicReceivers(w.r.Spec.Notify), publicReceivers(w.cmd.Spec.Notify)
		}
		out = append(out, model.FieldChange{Field: f.Field, From: plaintext.Clip(f.From, summaryValueMax, "…"), To: plaintext.Clip(f.To, summaryValueMax, "…")})
	}
	return out
}

func publicReceivers(n *api.Notify) string {
	if n == nil {
		return ""
	}
	return strings.TrimSpace(n.WithoutSecrets().Webhook + " " + n.Mail)
}

// accountSummary lists the accounts that are added or removed, that get or lose sudo, and whose keys change.
func accountSummary(before, after []api.User) (out []model.FieldChange) {
	before, after = fsm.DifferingAccounts(before, after)
	gone := map[string]api.User{}
	for _, u := range before {
		gone[u.Name] = u
	}
	var added, removed, promoted, demoted, rekeyed []string
	for _, u := range after {
		was, existed := gone[u.Name]
		delete(gone, u.Name)
		if !existed {
			added = append(added, u.Name)
		} else if !slices.Equal(was.Keys, u.Keys) {
			rekeyed = append(rekeyed, u.Name)
		}
		if u.Admin && !was.Admin {
			promoted = append(promoted, u.Name)
		} else if was.Admin && !u.Admin {
			demoted = append(demoted, u.Name)
		}
	}
	for name := range gone {
		removed = append(removed, name)
	}
	note := func(field string, lost, got []string) {
		if len(lost)+len(got) > 0 {
			out = append(out, model.FieldChange{Field: field, From: summaryNames(lost), To: summaryNames(got)})
		}
	}
	note(model.FieldSudo, demoted, promoted)
	note(model.FieldAccounts, removed, added)
	note(model.FieldKeys, nil, rekeyed)
	return out
}

func summaryNames(names []string) string {
	slices.Sort(names)
	if more := len(names) - summaryNamesMax; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:summaryNamesMax], ", "), more)
	}
	return strings.Join(names, ", ")
}
