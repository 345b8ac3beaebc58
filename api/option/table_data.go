package option

import (
	"fmt"

	"vcn/api"
)

const (
	intervalHelp  = " at this interval, 15m-1y, such as 1d; the value never ends the schedule"
	portsHelp     = ", as 443, 8443/tcp or 60000-60010/udp, with commas"
	reachHelp     = "what the cluster may connect to: none, all, or rules such as 192.0.2.7:27000,192.0.2.0/24:53/udp"
	reachFromHelp = "who may connect to the cluster: none, all, or rules such as 198.51.100.0/24,192.0.2.9:22"
)

var keepHelp = fmt.Sprintf("how many of these stay (default: as before, or %d)", api.ScheduleKeepDefault)

var storageOptions = inGroup(Storage, []Option{
	{
		Flag: "home", Path: "home", Label: "Size of the homes", Input: "home", Preset: true,
		Help:       "size of the disk of the homes (default: as large as the frontend's disk)",
		ChangeHelp: "new size of the homes; once their disk exists it can only grow",
		Value: inSpec(func(s *api.Spec) *api.Quantity { return &s.Home }).
			inChange(func(c *api.Change) **api.Quantity { return &c.Home }),
	},
	{
		Flag: "home-quota", Path: "homeQuota", Label: "Quota of a home", Input: "quota",
		Help:       "how much each account may have in /home (default: no limit)",
		ChangeHelp: "how much each account may have in /home; 0: no limit",
		Value: inSpec(func(s *api.Spec) *api.Quantity { return &s.HomeQuota }).
			inChange(func(c *api.Change) **api.Quantity { return &c.HomeQuota }),
	},
	{
		Flag: "home-snapshots", Path: "homeSnapshots.every", Parent: "homeSnapshots", Label: "A snapshot of the homes every", Input: "snapshots", IgnoresEmpty: true, Syntax: Length,
		Help:       "make snapshots of the homes" + intervalHelp,
		ChangeHelp: "make snapshots of the homes" + intervalHelp,
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.HomeSnapshots).Every }),
	},
	{
		Flag: "home-snapshots-keep", Path: "homeSnapshots.keep", Label: "Snapshots that stay", Input: "snapshotskeep", Syntax: CopyCount,
		Help:       keepHelp,
		ChangeHelp: keepHelp,
		Value:      inSpec(func(s *api.Spec) *int { return &orNew(&s.HomeSnapshots).Keep }),
	},
	{
		Flag: "home-backups", Path: "homeBackups.every", Parent: "homeBackups", Label: "A backup of the homes every", Input: "backups", IgnoresEmpty: true, Syntax: Length,
		Help:       "make backups of the homes" + intervalHelp,
		ChangeHelp: "make backups of the homes" + intervalHelp,
		Value:      inSpec(func(s *api.Spec) *string { return &orNew(&s.HomeBackups).Every }),
	},
	{
		Flag: "home-backups-keep", Path: "homeBackups.keep", Label: "Backups that stay", Input: "backupskeep", Syntax: CopyCount,
		Help:       keepHelp,
		ChangeHelp: keepHelp,
		Value:      inSpec(func(s *api.Spec) *int { return &orNew(&s.HomeBackups).Keep }),
	},
	{
		Flag: "scratch", Path: "scratch.size", Label: "Scratch space", Input: "scratch",
		Help:  "size of /scratch, a file system on data nodes that all nodes see",
		Value: inSpec(func(s *api.Spec) *api.Quantity { return &orNew(&s.Scratch).Size }),
	},
	{
		Flag: "scratch-over", Path: "scratch.over", Label: "Data nodes for scratch", Input: "over",
		Help:  "number of data nodes for --scratch, with their disks on different storage hosts (default 1)",
		Value: inSpec(func(s *api.Spec) *int { return &orNew(&s.Scratch).Over }),
	},
	{
		Flag: "volume", Path: "volumes", Label: "Data volumes", Input: "volumes",
		Help:  "data volume of the project and where it is mounted, such as course:/home, or input:/data:ro for reading only; may be repeated",
		Value: inSpec(func(s *api.Spec) *[]api.VolumeMount { return &s.Volumes }),
	},
	{
		Flag: "add-volume", ChangePath: "addVolumes",
		ChangeHelp: "data volume of the project that it gets, and where it is mounted, such as results:/data, or results:/data:ro for reading only; may be repeated",
	},
	{
		Flag: "remove-volume", ChangePath: "removeVolumes",
		ChangeHelp: "data volumes that it gives back, by name, with commas; their files stay on them",
	},
	{
		Flag: "share", Path: "shares", Label: "Shares", Input: "shares",
		Help:  "directory of the site and where each node has it read-only, such as genomes:/data; may be repeated; see: vcnctl project show",
		Value: inSpec(func(s *api.Spec) *[]api.ShareMount { return &s.Shares }),
	},
	{
		Flag: "storage", Path: "storage", Label: "Class of storage", Input: "storage",
		Help:  "class of storage for all disks; see vcnctl storage list (default: any)",
		Value: inSpec(func(s *api.Spec) *string { return &s.Storage }),
	},
	{
		Flag: "home-storage", Path: "homeStorage", Label: "Class of storage for the homes", Input: "homestorage",
		Help:  "class of storage for the homes and the frontend's disk (default: that of --storage, or the safest)",
		Value: inSpec(func(s *api.Spec) *string { return &s.HomeStorage }),
	},
})

var networkOptions = inGroup(Network, []Option{
	{
		Flag: "expose", Path: "expose", Label: "Open ports", Input: "expose", Syntax: Ports,
		Help:       "ports of the frontend that are open to the public beside ssh" + portsHelp,
		ChangeHelp: "all ports of the frontend that shall be open to the public beside ssh ('' for none)" + portsHelp,
		Value: inSpec(func(s *api.Spec) *[]string { return &s.Expose }).
			inChange(func(c *api.Change) **[]string { return &c.Expose }),
	},
	{
		Flag: "reach", Path: "reach", Label: "May reach", Input: "reach", Syntax: Rules,
		Help:       reachHelp + " (default and limit: the project's)",
		ChangeHelp: reachHelp + " (project: the project's rules)",
		Value: inSpec(func(s *api.Spec) *[]string { return &s.Reach }).
			inChange(func(c *api.Change) **[]string { return &c.Reach }),
	},
	{
		Flag: "reach-from", Path: "reachFrom", Label: "Reached from", Input: "reachfrom", Syntax: Rules,
		Help:       reachFromHelp + " (default and limit: the project's)",
		ChangeHelp: reachFromHelp + " (project: the project's rules)",
		Value: inSpec(func(s *api.Spec) *[]string { return &s.ReachFrom }).
			inChange(func(c *api.Change) **[]string { return &c.ReachFrom }),
	},
	{
		Flag: "keep-address", Path: "keepAddress", Label: "Keep the address", Input: "keepaddress",
		Help:  "promise the frontend's public address from now until the last date is over, also while parked",
		Value: inSpec(func(s *api.Spec) *bool { return &s.KeepAddress }),
	},
})
