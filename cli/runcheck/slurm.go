package runcheck

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/api"
)

const (
	partition = "all" // the only one of the roll slurm
	// slotMargin is added to an advised slot, because a job starts only if its whole limit is left.
	slotMargin = 10 * time.Minute
)

// startsNoJob reports whether the command only prints something.
func (o options) startsNoJob() bool {
	return slices.ContainsFunc([]string{"help", "usage", "version", "test-only"}, o.has)
}

func (c *checker) checkSbatch(p process, args []string) {
	given := options{}
	rest := given.read("sbatch", args, p.at)
	if given.startsNoJob() {
		return
	}
	word := p.stdin
	if len(rest) > 0 {
		word = rest[0]
		c.checkOperands(p, rest[1:])
	}
	job := p.child()
	job.onWorker, job.inJob = true, true
	job.dirChanged = job.dirChanged || given.has("chdir")
	o, s, isRead := options{}, script{}, false
	if word != ":" && !given.has("wrap") {
		s, isRead = c.readScript(job, word)
	}
	if isRead && !p.sbatchVariables {
		o = directives(s)
	}
	for name, value := range given {
		o.set(name, value)
	}
	c.checkJob(p, "sbatch", o, rest)
	if c.IgnoresFailedJobs && p.depth == 0 && !o.has("wait") && !p.sbatchVariables {
		c.warn(p, "with --ignore-failed-jobs only the status of sbatch decides, so the run succeeds even if its job fails; leave that flag out, or write sbatch --wait")
	}
	job.dirChanged = job.dirChanged || o.has("chdir")
	switch {
	case isRead:
		c.checkBatchScript(job, s)
	case o.has("wrap") && isKnown(o["wrap"].value):
		c.checkShell(job, "", o["wrap"].value)
	default:
		c.anyFileMade = true
	}
}

func (c *checker) checkBatchScript(job process, s script) {
	if strings.Contains(s.text, "\x00") {
		c.warn(job, "%s is no script, and sbatch takes only scripts; write sbatch --wrap %s", s.name, spelledLike("./", s.name))
		return
	}
	c.checkEncoding(job, s, strings.Contains(s.raw, "\r\n"))
	if !strings.HasPrefix(s.text, "#!") {
		c.warn(job, "%s:1 does not begin with #!, so sbatch refuses it; make #!/bin/bash its first line", s.name)
	}
	if !c.checkInterpreted(job, s) {
		c.anyFileMade = true
	}
}

// checkSrun checks srun and salloc.
func (c *checker) checkSrun(p process, program string, args []string) {
	o := options{}
	rest := o.read(program, args, p.at)
	if o.startsNoJob() {
		return
	}
	isStep := program == "srun" && (p.inJob || o.has("jobid"))
	if !isStep {
		c.checkJob(p, program, o, rest)
	}
	if o.has("multi-prog") || slices.Contains(rest, ":") {
		c.anyFileMade = true
		return
	}
	p = p.child()
	p.inJob = true
	if program == "srun" {
		p.onWorker, p.searchesDir = true, true
	}
	p.dirChanged = p.dirChanged || o.has("chdir")
	c.checkCall(p, rest)
}

// checkJob warns of what a job asks for and the cluster does not have. rest has the words behind its options.
func (c *checker) checkJob(p process, program string, o options, rest []string) {
	if len(rest) > 0 && strings.HasPrefix(rest[0], unknown) { // a variable may hold more options
		o = nil
	}
	isConfigurable := c.rolls.hasForeign() || c.installed
	if asked := o["partition"]; isKnown(asked.value) && !isConfigurable {
		if slices.ContainsFunc(strings.Split(asked.value, ","), func(name string) bool { return name != "" && name != partition }) {
			c.warn(p, "%s asks for %s, and the cluster has only the partition %s; leave it out, or write %s --partition=%s", asked.at, asked.text, partition, program, partition)
		}
	}
	if asked := o["constraint"]; asked.value != "" && isKnown(asked.value) && !isConfigurable {
		c.warn(p, "%s asks for %s, and workers have no features; leave it out", asked.at, asked.text)
	}
	asked := cmp.Or(o["time-min"], o["time"])
	if limit := parseTime(asked.value); c.Length > 0 && limit > c.Length {
		flag := "--for " + api.FormatDuration(limit+slotMargin)
		if c.Spec.Slot.End != "" {
			flag += " instead of --end"
		}
		c.warn(p, "%s asks for %s, and the slot is %s long; %s would fit", asked.at, asked.text, api.FormatDuration(c.Length), flag)
	}
	c.checkSize(p, program, o)
}
