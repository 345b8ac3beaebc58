package option

import (
	"slices"

	"vcn/api"
)

// table has the options in the order in which a proposed command names them.
var table = slices.Concat(generalOptions, workersOptions, frontendOptions, timeOptions, softwareOptions, storageOptions, networkOptions, endOptions, peopleOptions)

func inGroup(group Group, options []Option) []Option {
	for i := range options {
		options[i].Group = group
	}
	return options
}

var generalOptions = inGroup(General, []Option{
	{
		Flag: "title", Path: "title", Label: "Title", Input: "title", BesideFile: true, IgnoresEmpty: true,
		Help:       "what people call it, such as 'Numerical Methods' (default: its name)",
		ChangeHelp: "what people call it; empty: its name",
		Value: inSpec(func(s *api.Spec) *string { return &s.Title }).
			inChange(func(c *api.Change) **string { return &c.Title }),
	},
	{
		Flag: "project", Path: "project", Label: "Project", Input: "project", BesideFile: true, IgnoresEmpty: true,
		Help:  "project that pays (default: the token's)",
		Value: inSpec(func(s *api.Spec) *string { return &s.Project }),
	},
	{
		Flag: "rename", ChangePath: "name",
		ChangeHelp: "its new name",
	},
})

var timeOptions = inGroup(Time, []Option{
	{
		Flag: "start", Path: "slot.start", Parent: "slot", ChangePath: "start", Label: "Start", Input: "start", BesideFile: true,
		Help:       "asap, or a time, such as 2030-12-01T09:00+09:00, or 2030-12-01T09:00 in your zone (default asap)",
		ChangeHelp: "move it to this start; before provisioning only",
	},
	{
		Flag: "latest", Path: "slot.latest", Label: "Latest start", BesideFile: true,
		Help: "latest start: it starts as early as it fits, from --start to then",
	},
	{
		Flag: "for", Path: "slot.for", ChangePath: "for", Label: "Length", Input: "for", Preset: true, BesideFile: true,
		Help:       "length of the slot, such as 90m, 8h, 30d, 2w",
		ChangeHelp: "its new length, the whole of it",
	},
	{
		Flag: "end", Path: "slot.end", ChangePath: "end", Label: "End", BesideFile: true,
		Help:       "end of the slot, a time as for --start",
		ChangeHelp: "its new end",
	},
	{
		Flag: "extend", ChangePath: "extend",
		ChangeHelp: "how much longer, such as 2h",
	},
	{
		Flag: "shorten", ChangePath: "shorten",
		ChangeHelp: "how much shorter",
	},
	{
		Flag: "zone", Path: "slot.zone", Label: "Time zone", BesideFile: true,
		Help: "IANA time zone of times without an offset, such as Europe/Berlin (default: TZ, or this machine's)",
	},
	{
		Flag: "repeat", Path: "slot.repeat", Label: "Dates", Input: "repeat", BesideFile: true,
		Help: "repeat the slot by a rule of RFC 5545 with COUNT or UNTIL, such as 'FREQ=WEEKLY;BYDAY=MO,WE;COUNT=20'",
	},
	{
		Flag: "except", Path: "slot.except", Label: "Dates left out", BesideFile: true,
		Help: "dates of the series that are left out, such as 2030-12-24, with commas",
	},
})

var endOptions = inGroup(End, []Option{
	{
		Flag: "at-end", Path: "atEnd.action", Label: "At the end", Input: "atend", BesideFile: true,
		Help:       "release (all is deleted) or park (volumes are kept) (default release)",
		ChangeHelp: "release (all is deleted) or park (volumes are kept)",
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.AtEnd).Action }),
	},
	{
		Flag: "grace", Path: "atEnd.grace", Label: "Time to save work", Input: "grace", BesideFile: true, Syntax: Length,
		Help:       "time after the end in which work can still be saved, up to 1h (default 0s)",
		ChangeHelp: "time after the end in which work can still be saved, up to 1h",
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.AtEnd).Grace }),
	},
	{
		Flag: "park-for", Path: "atEnd.parkFor", Label: "Time to keep the disks", BesideFile: true, Syntax: Length,
		Help:       "how long parked volumes are kept, 1h-1y (default 30d)",
		ChangeHelp: "how long parked volumes are kept, 1h-1y",
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.AtEnd).ParkFor }),
	},
	{
		Flag: "keep-homes-as", Path: "atEnd.keepHomes", Label: "Keep the homes as the volume", Input: "keepas", BesideFile: true,
		Help:       "name of a new data volume as which the homes stay after the end",
		ChangeHelp: "name of a new data volume as which the homes stay after the end",
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.AtEnd).KeepHomes }),
	},
	{
		Flag: "warn", Path: "atEnd.warn", Label: "Warnings before the end", BesideFile: true, Syntax: Length,
		Help:       "how long before the end to warn, with commas; 0s: never (default 1d,1h,10m)",
		ChangeHelp: "how long before the end to warn, with commas; 0s: never",
		Value:      inSpec(func(s *api.Spec) *[]string { return &orNew(&s.AtEnd).Warn }),
	},
	{
		Flag: "webhook", Path: "notify.webhook", Label: "Webhook", BesideFile: true,
		Help:       "https URL that gets a POST of each event",
		ChangeHelp: "https URL that gets a POST of each event",
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.Notify).Webhook }),
	},
	{
		Flag: "mail", Path: "notify.mail", Label: "Mail address for notices", BesideFile: true,
		Help:       "address, besides the owner's, that gets a mail for each important event",
		ChangeHelp: "address, besides the owner's, that gets a mail for each important event",
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.Notify).Mail }),
	},
})

var peopleOptions = inGroup(People, []Option{
	{
		Flag: "key", Path: "users[0].keys", Label: "Public key", Input: "key",
		Help: "file of an ssh public key; may be repeated (default: those of your profile, or ~/.ssh/id_ed25519.pub, id_ecdsa.pub or id_rsa.pub)",
	},
	{
		Flag: "user", Path: "users[0].name", Label: "Account", Input: "user",
		Help: "account on the cluster (default: that of your profile, or yours here, or owner if you are root)",
	},
	{
		Flag: "admin", Path: "users[0].admin", Label: "Administrator",
		Help: "let the user use sudo on the nodes",
	},
	{
		Flag: "members", Label: "Members", Input: "members",
		Help: "members of the project who get an account, by the account names of their profiles, with commas",
	},
	{
		Flag: "all-members", Path: "allMembers", Label: "All members", Input: "allmembers",
		Help:  "all members of the project get an account, also those who join later",
		Value: inSpec(func(s *api.Spec) *bool { return &s.AllMembers }),
	},
	{
		Flag: "users", Label: "List of people", Input: "people", BesideFile: true,
		Help: "list of people who get accounts: a table (.xlsx, CSV) or lines, with names or logins and ssh keys; - for stdin",
	},
})
