package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/cli/app"
)

// singleChanges are the commands that have no plan to show, and whose first change decides whether they are refused.
// They get --dry-run from [app.App.AddDryRun].
var singleChanges = []string{
	"park", "keep", "patch", "node restart", "node stop", "node start", "offer release", "series access", "user edit",
	"approval approve", "approval deny", "approval withdraw",
	"volume create", "volume clone", "volume snapshot", "volume backup", "volume restore", "volume move", "volume cancel", "volume resize",
	"volume keep", "volume share", "volume unshare", "volume hand-over", "volume undelete", "volume adopt", "volume open", "storage check",
	"hand-over", "co-owner add", "co-owner remove", "volume co-owner add", "volume co-owner remove",
	"project create", "project change", "project apply", "project default", "project suspend", "project resume",
	"member add", "member remove", "member leave", "member invite", "person admit", "profile set",
	"token create", "token revoke", "calendar feed", "host cordon", "host uncordon", "policy set", "price set", "price remove",
	"pool add", "pool remove", "pool retire", "pool set", "ca rotate", "ca retire", "roll add", "roll remove", "image build", "image remove",
	"image import", "host check", "host install", "host peer bar", "host peer allow", "host peer only", "snapshot seal",
	"user links", "user kill", "key set", "series open",
}

// addDryRuns gives --dry-run to the singleChanges among a command and those below it.
func addDryRuns(a *app.App, c *cobra.Command) {
	if slices.Contains(singleChanges, strings.TrimPrefix(c.CommandPath(), "vcnctl ")) {
		a.AddDryRun(c)
	}
	for _, sub := range c.Commands() {
		addDryRuns(a, sub)
	}
}
