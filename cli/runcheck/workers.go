package runcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"vcn/api"
	"vcn/api/wording"
)

// shortage is one way in which a group of workers is too small for a job.
type shortage struct {
	options  string // that may be the cause, the likeliest first
	has      string
	flag     string // of vcnctl, without its dashes
	field    string // of the specification
	value    string
	tooLarge bool // no cluster can have the value
}

// jobGroups returns the groups that run jobs. A cluster without any has one of no workers.
func (c *checker) jobGroups() []api.WorkerGroup {
	spec := c.Spec
	if !slices.ContainsFunc(spec.Workers, api.WorkerGroup.RunsJobs) {
		spec.Workers = []api.WorkerGroup{{}}
	}
	groups := slices.DeleteFunc(spec.Defaults().Workers, func(g api.WorkerGroup) bool { return !g.RunsJobs() })
	for i := range groups {
		g := &groups[i]
		if at := slices.IndexFunc(c.Nodes, func(n api.Node) bool { return n.Name == g.Name+"-0" }); at >= 0 {
			planned := c.Nodes[at]
			g.CPUs, g.Memory, g.Disk = cmp.Or(planned.CPUs, g.CPUs), cmp.Or(planned.Memory, g.Memory), cmp.Or(planned.Disk, g.Disk)
			g.Devices = cmp.Or(planned.Devices, g.Devices)
		}
	}
	return groups
}

// checkSize warns of a job that is larger than the cluster. It advises to grow the group that lacks the fewest things.
func (c *checker) checkSize(p process, program string, o options) {
	job, groups := sizeOf(o, memoryRuleOf(c.Run)), c.jobGroups()
	if job.fits(groups) {
		return
	}
	group := slices.MinFunc(groups, func(a, b api.WorkerGroup) int { return len(job.shortagesOf(a)) - len(job.shortagesOf(b)) })
	for _, s := range job.shortagesOf(group) {
		has, advice := s.has, "--"+s.flag+" "+s.value+" would fit"
		if len(groups) > 1 { // only a specification can have them
			has += " in the group " + group.Name
			advice = fmt.Sprintf("%s: %s would fit there", s.field, s.value)
			if pool, count, isDevice := strings.Cut(s.value, "="); isDevice {
				advice = fmt.Sprintf("%s: {%s: %s} would fit there", s.field, pool, count)
			}
		}
		switch {
		case s.tooLarge:
			advice = "no cluster can have so much, so ask for less"
		case s.flag == "device":
			advice += " (vcnctl calendar shows the pools)"
		}
		c.warn(p, "%s, and %s; %s", o.describe(s.options, p.at.String()+" runs "+program), has, advice)
	}
}

// describe says where the job asks for those of some options that it has. Without any it returns the fallback.
func (o options) describe(names, fallback string) string {
	var at position
	var texts []string
	for name := range strings.FieldsSeq(names) {
		asked := o[name]
		isDefault := asked.value == "" || asked.value == "1" && !strings.HasPrefix(name, "gpus")
		if !isDefault && isKnown(asked.text) {
			if len(texts) == 0 {
				at = asked.at
			}
			texts = append(texts, asked.text)
		}
	}
	switch len(texts) {
	case 0:
		return fallback
	case 1:
		return fmt.Sprintf("%s asks for %s", at, texts[0])
	}
	return fmt.Sprintf("%s asks for %s with %s", at, texts[0], strings.Join(texts[1:], " "))
}

// shortagesOf returns what a group lacks to run the job alone.
func (j jobSize) shortagesOf(g api.WorkerGroup) (list []shortage) {
	n := j.needsIn(g)
	if n.cpus > g.CPUs {
		causes := "cpus-per-task"
		if n.cpus > j.cpusPerTask {
			causes = "ntasks-per-node ntasks nodes cpus-per-task"
		}
		list = append(list, shortage{causes, "a worker has " + counted(g.CPUs, "core"), "cpus", "cpus", strconv.Itoa(n.cpus), n.cpus > api.CPUsMax})
	}
	if n.memory > g.Memory {
		causes := "mem"
		if j.memoryPerCPU > 0 {
			causes = "mem-per-cpu cpus-per-task ntasks-per-node ntasks"
		}
		has := fmt.Sprintf("a worker has %s for jobs", api.Quantity(j.memoryForJobs(g.Memory))*api.MiB)
		list = append(list, shortage{causes, has, "memory", "memory", n.memory.String(), n.memory > api.MemoryMax})
	}
	if n.disk > g.Disk {
		list = append(list, shortage{"tmp", "a worker has a disk of " + g.Disk.String(), "disk", "disk", n.disk.String(), n.disk > api.DiskMax})
	}
	if n.gpus > j.gpusOf(g) {
		ownPool, _, _ := strings.Cut(string(g.Devices), "=")
		value := fmt.Sprintf("%s=%d", cmp.Or(j.pool, ownPool, "POOL"), n.gpus)
		has := "a worker has " + cmp.Or(g.Devices.Text(), "no GPU")
		list = append(list, shortage{"gres gpus gpus-per-node gpus-per-socket gpus-per-task", has, "device", "devices", value, n.gpus > api.DevicesMax})
	}
	if n.workers > g.Most() {
		s := shortage{"nodes", "the cluster has " + counted(g.Most(), "worker"), "workers", "count", strconv.Itoa(n.workers), n.workers > api.WorkersMax}
		if n.workers > j.nodesMin {
			s.options = "ntasks cpus-per-task ntasks-per-node"
			s.has += " of " + counted(g.CPUs, "core")
		}
		if g.UpTo > 0 {
			s.flag, s.field = "up-to", "upTo"
		}
		list = append(list, s)
	}
	return list
}

// counted is like wording.Count, but writes "no" for 0.
func counted(n int, noun string) string {
	if n == 0 {
		return "no " + english.PluralWord(n, noun, "")
	}
	return wording.Count(n, noun)
}
