package option

import (
	"fmt"
	"strings"

	"vcn/api"
)

var (
	cpusRange   = fmt.Sprintf("1-%d", api.CPUsMax)
	memoryRange = fmt.Sprintf("%s-%s", api.MemoryMin, api.MemoryMax)
	diskRange   = fmt.Sprintf("%s-%s", api.DiskMin, api.DiskMax)
)

const (
	ratesHelp       = ", and that it cannot exceed, as iops=5000,diskRate=200MiB,netRate=1GiB"
	ratesChangeHelp = ratesHelp + "; iops=0 removes one, and unlimited all"
)

var workersOptions = inGroup(Workers, []Option{
	{
		Flag: "workers", Path: "workers[0].count", ChangePath: "workers", Label: "Workers", Input: "workers", Preset: true,
		Help:       "number of workers, 1-1000; with --up-to, or for a run, also 0",
		ChangeHelp: "new number of workers: N, or GROUP=N, with commas",
		Value:      inSpec(func(s *api.Spec) *int { return &FirstGroup(s).Count }),
	},
	{
		Flag: "up-to", Path: "workers[0].upTo", ChangePath: "upTo", Label: "Most workers while jobs wait", Input: "upto", Preset: true,
		Help:       "autoscaling: up to so many workers while jobs wait; --workers may be 0 then",
		ChangeHelp: "most workers while jobs wait: N, or GROUP=N, with commas; 0: no autoscaling",
		Value:      inSpec(func(s *api.Spec) *int { return &FirstGroup(s).UpTo }),
	},
	{
		Flag: "cpus", Path: "workers[0].cpus", Label: "Cores of a worker", Input: "cpus", Preset: true,
		Help:       "cores of each worker, " + cpusRange + " (default 1)",
		ChangeHelp: "cores of each worker, where there is one group, " + cpusRange,
		Value:      inSpec(func(s *api.Spec) *int { return &FirstGroup(s).CPUs }),
	},
	{
		Flag: "memory", Path: "workers[0].memory", Label: "Memory of a worker", Input: "memory", Preset: true,
		Help:       "memory of each worker, " + memoryRange + " (default 512MiB)",
		ChangeHelp: "memory of each worker, where there is one group, " + memoryRange,
		Value:      inSpec(func(s *api.Spec) *api.Quantity { return &FirstGroup(s).Memory }),
	},
	{
		Flag: "disk", Path: "workers[0].disk", Label: "Disk of a worker", Input: "disk", Preset: true,
		Help:       "disk of each worker, " + diskRange + " (default 4GiB, and up to 1GiB for each core)",
		ChangeHelp: "disk of each worker, where there is one group, " + diskRange,
		Value:      inSpec(func(s *api.Spec) *api.Quantity { return &FirstGroup(s).Disk }),
	},
	{
		Flag: "disks", Path: "workers[0].disks", Label: "Where workers have their disks", Input: "disks", Preset: true,
		Help:  "where workers have their disks: shared, on storage hosts; kept, likewise, but never replaced when such a host is lost; or local, on their own hosts, with which the disks are lost (default shared)",
		Value: inSpec(func(s *api.Spec) *string { return &FirstGroup(s).Disks }),
	},
	{
		Flag: "boot", Path: "workers[0].boot", Label: "How workers boot",
		Help:  "how workers get their system: clone, or network to install them from the frontend (default clone)",
		Value: inSpec(func(s *api.Spec) *string { return &FirstGroup(s).Boot }),
	},
	{
		Flag: "device", Path: "workers[0].devices", Label: "Devices of a worker", Input: "devices", Preset: true, IgnoresEmpty: true,
		Help:  "devices of each worker, such as a100=2 for GPUs; may be repeated. vcnctl calendar shows the pools",
		Value: inSpec(func(s *api.Spec) *api.Devices { return &FirstGroup(s).Devices }),
	},
	{
		Flag: "needs", Path: "workers[0].needs", Label: "Labels of the workers' hosts", Input: "needs",
		Help:  "labels that the workers' hosts must have, such as ib, with commas",
		Value: inSpec(func(s *api.Spec) *api.Labels { return &FirstGroup(s).Needs }),
	},
	{
		Flag: "dedicated", Path: "workers[0].dedicated", Label: "Dedicated cores", Input: "dedicated",
		Help:  "give each worker whole cores to itself, and huge pages; --cpus must be even",
		Value: inSpec(func(s *api.Spec) *bool { return &FirstGroup(s).Dedicated }),
	},
	{
		Flag: "placement", Path: "placement", Label: "How workers are placed", Input: "placement", Preset: true, IgnoresEmpty: true,
		Help:  "spread workers over hosts and racks, or pack them into few (default spread)",
		Value: inSpec(func(s *api.Spec) *string { return &s.Placement }),
	},
	{
		Flag: "limits", Path: "workers[0].limits", Label: "Rates of a worker", Input: "limits",
		Help:       "rates that are promised to each worker" + ratesHelp,
		ChangeHelp: "rates that are promised to each worker, where there is one group" + ratesChangeHelp,
		Value:      inSpec(func(s *api.Spec) *api.NodeLimits { return &FirstGroup(s).Limits }),
	},
	{
		Flag: "min-workers", Path: "minWorkers", Label: "Workers with which it is ready", Input: "minworkers", Preset: true,
		Help:  "number of workers with which the cluster is ready; the others join later (default: all)",
		Value: inSpec(func(s *api.Spec) *int { return &s.MinWorkers }),
	},
	{
		Flag: "shape", ChangePath: "shapes",
		ChangeHelp: "new shape of the workers of a group, as GROUP:cpus=8,memory=16GiB,disk=40GiB; may be repeated",
	},
	{
		Flag: "add-group", ChangePath: "addGroups",
		ChangeHelp: "new worker group, as NAME:count=4,cpus=8,memory=16GiB,disk=40GiB,appliance=login,boot=network,disks=local,devices=a100:2+ib,needs=fast,dedicated=true,iops=5000; all but NAME may be left out; may be repeated",
	},
	{
		Flag: "remove", ChangePath: "remove",
		ChangeHelp: "workers that leave, by name or as compute-[4-7], with commas, instead of the last ones",
	},
})

var frontendOptions = inGroup(Frontend, []Option{
	{
		Flag: "frontend-cpus", Path: "frontend.cpus", Label: "Cores of the frontend", Input: "fcpus", Preset: true,
		Help:       "cores of the frontend, " + cpusRange + " (default 1, and more for large clusters)",
		ChangeHelp: "cores of the frontend, " + cpusRange,
		Value:      inSpec(func(s *api.Spec) *int { return &s.Frontend.CPUs }),
	},
	{
		Flag: "frontend-memory", Path: "frontend.memory", Label: "Memory of the frontend", Input: "fmemory", Preset: true,
		Help:       "memory of the frontend, " + memoryRange + " (default 512MiB, and more for large clusters)",
		ChangeHelp: "memory of the frontend, " + memoryRange,
		Value:      inSpec(func(s *api.Spec) *api.Quantity { return &s.Frontend.Memory }),
	},
	{
		Flag: "frontend-disk", Path: "frontend.disk", Label: "Disk of the frontend", Input: "fdisk", Preset: true,
		Help:       "disk of the frontend, " + diskRange + " (default 4GiB, and more for large clusters)",
		ChangeHelp: "disk of the frontend, " + diskRange,
		Value:      inSpec(func(s *api.Spec) *api.Quantity { return &s.Frontend.Disk }),
	},
	{
		Flag: "frontend-limits", Path: "frontend.limits", Label: "Rates of the frontend", Input: "flimits",
		Help:       "rates that are promised to the frontend" + ratesHelp,
		ChangeHelp: "rates that are promised to the frontend" + ratesChangeHelp,
		Value:      inSpec(func(s *api.Spec) *api.NodeLimits { return &s.Frontend.Limits }),
	},
})

var softwareOptions = inGroup(Software, []Option{
	{
		Flag: "os", Path: "os", Label: "System", Input: "os", Preset: true, Syntax: System,
		Help:  "operating system of the nodes: " + strings.Join(api.Systems(), " or ") + " (default: see vcnctl policy show)",
		Value: inSpec(func(s *api.Spec) *string { return &s.OS }),
	},
	{
		Flag: "rolls", Path: "rolls", Label: "Rolls", Input: "rolls", Preset: true, Syntax: Choices,
		Help:       "rolls, as slurm or slurm@1.2, with commas",
		ChangeHelp: "all rolls it shall have, with commas",
		Value: inSpec(func(s *api.Spec) *[]string { return &s.Rolls }).
			inChange(func(c *api.Change) **[]string { return &c.Rolls }),
	},
	{
		Flag: "packages", Path: "packages", Label: "Packages", Input: "packages", Preset: true, Syntax: Names,
		Help:       "Debian packages for every node, as gfortran,python3-numpy, with commas; see: vcnctl package search",
		ChangeHelp: "all Debian packages it shall have beside those of its rolls, with commas",
		Value: inSpec(func(s *api.Spec) *[]string { return &s.Packages }).
			inChange(func(c *api.Change) **[]string { return &c.Packages }),
	},
	{
		Flag: "keep-paths", Path: "keepPaths", Label: "Paths that the frontend keeps", Input: "keeppaths", Syntax: Names,
		Help:       "files and directories that the frontend takes along to a new disk, such as /var/spool/cron,/etc/sudoers.d",
		ChangeHelp: "all files and directories that the frontend shall take along to a new disk, with commas ('' for none)",
		Value: inSpec(func(s *api.Spec) *[]string { return &s.KeepPaths }).
			inChange(func(c *api.Change) **[]string { return &c.KeepPaths }),
	},
	{
		Flag: "image", Path: "image", Label: "Imported image", Input: "image",
		Help:  "imported image that all nodes boot, instead of a system with rolls; see: vcnctl image import",
		Value: inSpec(func(s *api.Spec) *string { return &s.Image }),
	},
	{
		Flag: "user-data", Path: "userData", Label: "User data", BesideFile: true,
		Help: "file for cloud-init on the nodes of an imported image: a cloud-config or a script",
	},
})
