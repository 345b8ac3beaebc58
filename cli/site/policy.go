package site

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func PolicyCommand(a *app.App) *cobra.Command {
	return app.Group("policy", "Look at the policy, and set it", "Looks at what the operator has set for all projects: how long offers are held and volumes parked, and how many.",
		app.Examples("What holds now", "vcnctl policy show"), policyShowCommand(a), policySetCommand(a))
}

func policyShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "Show the policy", Long: "Shows the policy for all projects.",
		Example: app.Examples("What holds now", "vcnctl policy show"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) (api.Policy, error) { return c.Policy(ctx) }
			return app.Show(ctx, a, "the policy", ask, func(p api.Policy) { showPolicy(a, p) })
		}),
	}
}

func showPolicy(a *app.App, p api.Policy) {
	bytes := "unlimited"
	if p.ParkBytes > 0 {
		bytes = p.ParkBytes.Short()
	}
	data := "unlimited"
	if p.DataBytes > 0 {
		data = p.DataBytes.Short()
	}
	fresh := lengthText(p.FreshImages, "when they are %s old", "never")
	idle := lengthText(p.IdleAfter, "warned after %s", "never")
	deleted := lengthText(p.KeepDeleted, "%s", "not at all")
	lapse := lengthText(p.LapseAfter, "after %s, for people of an identity provider", "never")
	if p.LapseOf != api.LapseOfProvider {
		lapse = lengthText(p.LapseAfter, "after %s", "never")
	}
	a.Pairs("Longest hold of offers", p.HoldMax, "Holds of one project", strconv.Itoa(p.HoldsMax), "Longest parking", p.ParkMax,
		"Parked volumes of one project", bytes, "Dates of one series", strconv.Itoa(p.SeriesMax), "Waitlisted of one project", strconv.Itoa(p.WaitMax),
		"Data volumes of one project", data, "Records of one project", p.Defaults().RecordsMax.Short(),
		"Images are built anew", fresh, "System of new clusters", p.OS, "Rates of a new node", p.Limits.String(), "Idle clusters are parked", idle,
		"Deleted volumes are kept", deleted, "Placement of new nodes", p.Placement, "New hosts as Raft peers", p.NewPeers, "Roles lapse without a login", lapse,
		"Default snapshots", scheduleText(p.Snapshots, p.ScheduleAfter), "Default backups", scheduleText(p.Backups, p.ScheduleAfter),
		"Extra workers are booked", lengthText(p.ExtraFor, "at most %s ahead", "until their slots end"), "Extra workers leave free", p.KeepFree,
		"Running nodes get updates", lengthText(p.PatchWithin, "within %s", "when their owners renew them"))
}

// lengthText puts a length into a format, or returns off if it is zero or unknown.
func lengthText(length, format, off string) string {
	if d, err := api.ParseDuration(length); err != nil || d == 0 {
		return off
	}
	return fmt.Sprintf(format, length)
}

func scheduleText(s api.Schedule, after string) string {
	if s.Declines() {
		return s.Every
	}
	return fmt.Sprintf("every %s, %d stay; of data that lives longer than %s", s.Every, s.Keep, after)
}

// policyFlags are the fields of a policy by flag.
var policyFlags = map[string]string{"holdMax": "hold-max", "holdsMax": "holds-max", "parkMax": "park-max", "parkBytes": "park-bytes", "seriesMax": "series-max", "waitMax": "wait-max", "dataBytes": "data-bytes", "freshImages": "fresh-images", "os": "os", "limits": "limits", "idleAfter": "idle-after", "keepDeleted": "keep-deleted", "placement": "placement", "newPeers": "new-peers", "lapseAfter": "lapse-after", "lapseOf": "lapse-of",
	"snapshots.every": "snapshots", "snapshots.keep": "snapshots-keep", "backups.every": "backups", "backups.keep": "backups-keep", "scheduleAfter": "schedule-after",
	"extraFor": "extra-for", "keepFree": "keep-free", "patchWithin": "patch-within", "recordsMax": "records-max"}

func policySetCommand(a *app.App) *cobra.Command {
	var given api.Policy
	c := &cobra.Command{
		Use: "set", Short: "Set the policy (operators)", Long: "Sets the policy for all projects. What is left out stays.",
		Example: app.Examples("Parking for half a year, of a tebibyte", "vcnctl policy set --park-max 180d --park-bytes 1TiB", "No waitlist", "vcnctl policy set --wait-max 0",
			"New images each week, with what Debian has corrected", "vcnctl policy set --fresh-images 7d",
			"Warn clusters that have been idle for 8 hours, and park them an hour later", "vcnctl policy set --idle-after 8h",
			"People who have not logged in for three months lose their roles, invited people too", "vcnctl policy set --lapse-after 90d --lapse-of all",
			"Deleted volumes and homes stay for a week", "vcnctl policy set --keep-deleted 7d",
			"Back up each day what has no schedule of its own", "vcnctl policy set --backups 1d --backups-keep 14",
			"Jobs of up to a week get extra workers, but never the last fifth of the site", "vcnctl policy set --extra-for 7d --keep-free 20%",
			"Running clusters get Debian's updates within a week", "vcnctl policy set --patch-within 7d",
			"Fill few hosts, so that others are free for a reboot", "vcnctl policy set --placement pack",
			"New clusters get Debian 12", "vcnctl policy set --os debian-12"),
		Args: app.ExactArgs(0, "no arguments"),
	}
	fl := c.Flags()
	app.LengthVar(fl, &given.HoldMax, "hold-max", "", "longest hold of offers, 0s-1h")
	fl.IntVar(&given.HoldsMax, "holds-max", 0, "holds of one project at a time, 0-100")
	app.LengthVar(fl, &given.ParkMax, "park-max", "", "longest parking, 1h-1y")
	fl.Var((*app.QuantityValue)(&given.ParkBytes), "park-bytes", "parked volumes of one project; 0: unlimited")
	fl.IntVar(&given.SeriesMax, "series-max", 0, "dates of one series, 1-400")
	fl.IntVar(&given.WaitMax, "wait-max", 0, "waitlisted reservations of one project, 0-1000")
	fl.Var((*app.QuantityValue)(&given.DataBytes), "data-bytes", "data volumes of one project; 0: unlimited")
	fl.Var((*app.QuantityValue)(&given.RecordsMax), "records-max", "size of one project's records in the control state, 1MiB-4GiB")
	app.LengthVar(fl, &given.FreshImages, "fresh-images", "", "age at which images that clusters use are built anew, 1d-1y; 0s: never")
	fl.Var((*app.OSValue)(&given.OS), "os", "operating system of new clusters that name none: debian-12 or debian-13")
	fl.Var(&app.LimitsValue{To: &given.Limits}, "limits", "rates of each new node that names none, as iops=5000,diskRate=200MiB,netRate=1GiB; iops=0 removes one, and unlimited all")
	app.LengthVar(fl, &given.IdleAfter, "idle-after", "", "time without a login, a job or load after which a cluster is warned, and then parked, 5m-1y; 0s: never")
	app.LengthVar(fl, &given.KeepDeleted, "keep-deleted", "", "how long deleted volumes, and the homes of clusters that have ended, can be taken back, 0s-90d")
	fl.StringVar(&given.Placement, "placement", "", "where new nodes and their disks go: spread (the emptiest hosts) or pack (the fullest that have room)")
	fl.StringVar(&given.NewPeers, "new-peers", "", "whether hosts that join may become Raft peers: allowed or barred")
	app.LengthVar(fl, &given.LapseAfter, "lapse-after", "", "time without a login after which a person's roles lapse until the next one, 30d-2y; 0s: never")
	fl.StringVar(&given.LapseOf, "lapse-of", "", "whose roles lapse: provider (people who log in at an identity provider) or all (invited people too)")
	scheduleFlags(fl, &given.Snapshots, "snapshots")
	scheduleFlags(fl, &given.Backups, "backups")
	app.LengthVar(fl, &given.ScheduleAfter, "schedule-after", "", "only homes and volumes that live longer than this get those snapshots and backups, 0s-1y")
	app.LengthVar(fl, &given.ExtraFor, "extra-for", "", "how far ahead extra workers are booked, and so the longest time limit of a job on them, 10m-1y; 0s: until their slots end")
	fl.StringVar(&given.KeepFree, "keep-free", "", "part of the site's cores and memory that extra workers leave free, 0%-90%")
	app.LengthVar(fl, &given.PatchWithin, "patch-within", "", "time within which running nodes get Debian's updates, 10m-1y; 0s: only when their owners renew them")
	c.RunE = a.Run(func(ctx context.Context, _ []string) error { return policySet(ctx, a, given, fl) })
	app.GroupFlags(c, app.FlagGroup{Title: "New clusters", Flags: []string{"os", "limits", "placement", "fresh-images"}},
		app.FlagGroup{Title: "Bookings", Flags: []string{"hold-max", "holds-max", "series-max", "wait-max", "records-max", "idle-after", "lapse-after", "lapse-of"}},
		app.FlagGroup{Title: "Running clusters", Flags: []string{"extra-for", "keep-free", "patch-within"}},
		app.FlagGroup{Title: "Data", Flags: []string{"park-max", "park-bytes", "data-bytes", "keep-deleted"}},
		app.FlagGroup{Title: "Default schedules", Flags: []string{"snapshots", "snapshots-keep", "backups", "backups-keep", "schedule-after"}},
		app.FlagGroup{Title: "Hosts", Flags: []string{"new-peers"}}, app.DryRunFlags)
	return c
}

func scheduleFlags(fl *pflag.FlagSet, s *api.Schedule, kind string) {
	app.LengthVar(fl, &s.Every, kind, "", "interval of the "+kind+" of homes and volumes whose owners set no schedule, 15m-1y, or never")
	fl.IntVar(&s.Keep, kind+"-keep", 0, "how many of these "+kind+" stay, 1-400; those that exist keep their expiry")
}

func policySet(ctx context.Context, a *app.App, given api.Policy, set *pflag.FlagSet) error {
	some := false
	for _, name := range policyFlags {
		some = some || set.Changed(name)
	}
	if !some {
		return app.Usage("nothing is to be set", "Say what: vcnctl policy set --help")
	}
	if err := app.RefuseEmpty(set, "a value; see vcnctl policy set --help", "os", "fresh-images", "idle-after", "keep-deleted", "placement", "new-peers", "lapse-after", "lapse-of", "snapshots", "backups", "schedule-after",
		"extra-for", "keep-free", "patch-within"); err != nil {
		return err
	}
	// What was not given is the default here, which is right: only what was
	// given can be wrong. The hosts hold the rest.
	if err := wrongPolicy(policyOver(api.DefaultPolicy(), given, set)); err != nil {
		return err
	}
	return app.Show(ctx, a, "the policy", app.Updating(ctx, func(ctx context.Context, c *client.Client) (api.Policy, error) {
		now, err := c.Policy(ctx)
		if err != nil {
			return now, err
		}
		if set.Changed("limits") {
			return c.SetPolicyAndLimits(ctx, policyOver(now, given, set))
		}
		return c.SetPolicy(ctx, policyOver(now, given, set))
	}), func(p api.Policy) { showPolicy(a, p) })
}

// policyOver is a policy with what was given in its place.
func policyOver(p, given api.Policy, set *pflag.FlagSet) api.Policy {
	for name, put := range map[string]func(){
		"hold-max":       func() { p.HoldMax = given.HoldMax },
		"holds-max":      func() { p.HoldsMax = given.HoldsMax },
		"park-max":       func() { p.ParkMax = given.ParkMax },
		"park-bytes":     func() { p.ParkBytes = given.ParkBytes },
		"series-max":     func() { p.SeriesMax = given.SeriesMax },
		"wait-max":       func() { p.WaitMax = given.WaitMax },
		"data-bytes":     func() { p.DataBytes = given.DataBytes },
		"records-max":    func() { p.RecordsMax = given.RecordsMax },
		"fresh-images":   func() { p.FreshImages = given.FreshImages },
		"idle-after":     func() { p.IdleAfter = given.IdleAfter },
		"keep-deleted":   func() { p.KeepDeleted = given.KeepDeleted },
		"placement":      func() { p.Placement = given.Placement },
		"new-peers":      func() { p.NewPeers = given.NewPeers },
		"lapse-after":    func() { p.LapseAfter = given.LapseAfter },
		"lapse-of":       func() { p.LapseOf = given.LapseOf },
		"snapshots":      func() { p.Snapshots = given.Snapshots },
		"snapshots-keep": func() { p.Snapshots = given.Snapshots },
		"backups":        func() { p.Backups = given.Backups },
		"backups-keep":   func() { p.Backups = given.Backups },
		"schedule-after": func() { p.ScheduleAfter = given.ScheduleAfter },
		"extra-for":      func() { p.ExtraFor = given.ExtraFor },
		"keep-free":      func() { p.KeepFree = given.KeepFree },
		"patch-within":   func() { p.PatchWithin = given.PatchWithin },
		"os":             func() { p.OS = given.OS },
		"limits":         func() { p.Limits = given.Limits.Or(p.Limits).Without(app.RemovedLimits(set, "limits")...) },
	} {
		if set.Changed(name) {
			put()
		}
	}
	return p
}

func wrongPolicy(p api.Policy) error {
	errs := p.Validate()
	for i, e := range errs {
		field, part, _ := strings.Cut(e.Field, ".")
		if _, hasFlag := policyFlags[e.Field]; hasFlag {
			field, part = e.Field, ""
		}
		errs[i].Field = strings.TrimSpace("--" + policyFlags[field] + " " + part)
	}
	if len(errs) == 0 {
		return nil
	}
	return app.Usage("invalid policy", "Nothing was changed.", errs...)
}
