package project

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

// otherClusters returns the clusters of a person that are not among the bookings.
func otherClusters(p api.PersonDetail) []api.PersonCluster {
	return slices.DeleteFunc(slices.Clone(p.Clusters), func(c api.PersonCluster) bool {
		return slices.ContainsFunc(p.Bookings, func(b api.PersonBooking) bool { return b.ID == c.ID })
	})
}

func clusterText(a *app.App, c api.PersonCluster) string {
	text := fmt.Sprintf("%s of project %s (%s): %s", c.Name, c.Project, c.Part(), c.State)
	if !c.End.IsZero() {
		text += ", " + a.ClockTime(c.Start) + " to " + a.ClockTime(c.End)
	}
	return text + "; id " + c.ID
}

func homeText(a *app.App, h api.PersonHome) string {
	facts := []string{h.Name + " of project " + h.Project, h.Size.Short()}
	if h.Space != nil {
		facts = append(facts, fmt.Sprintf("%.0f %% used", h.Space.Percent()))
	}
	if h.Quota > 0 {
		facts = append(facts, h.Quota.Short()+" for each account")
	}
	if h.QuotaUsed > 0 {
		facts = append(facts, h.QuotaUsed.Short()+" of that used")
	}
	if len(h.Snapshots) == 0 {
		facts = append(facts, "no snapshot")
	} else {
		facts = append(facts, wording.Count(len(h.Snapshots)+h.MoreSnapshots, "snapshot"), "the latest of "+a.ClockTime(h.Snapshots[0].Created))
	}
	if !h.Saved.IsZero() {
		facts = append(facts, "a backup of "+a.ClockTime(h.Saved))
	}
	return strings.Join(facts, ", ")
}

func invitedText(a *app.App, i api.PersonInvitation) string {
	if i.State == api.InvitationOpen {
		return fmt.Sprintf("to project %s: open until %s", i.Project, a.ClockTime(i.Time))
	}
	return fmt.Sprintf("to project %s: %s %s", i.Project, i.State, a.ClockTime(i.Time))
}

func loginText(a *app.App, l api.PersonLogin) string {
	text := fmt.Sprintf("%s, from %s to %s", l.Where(), a.ClockTime(l.Created), a.ClockTime(l.Expires))
	if !l.LastUse.IsZero() {
		text += ", last used " + a.ClockTime(l.LastUse)
	}
	return text
}

func refusalText(a *app.App, r api.PersonRefusal) string {
	if r.DryRun {
		r.What = "try to " + r.What
	}
	return fmt.Sprintf("%s %s: %s", a.ClockTime(r.Time), strings.TrimSpace(r.What+" "+r.Object), a.Zoned(r.Detail))
}
