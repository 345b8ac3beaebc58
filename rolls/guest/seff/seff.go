package seff

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
)

const help = `seff JOB: tell how much of its cores and memory a job has used. It needs the roll accounting.

Examples:
  seff 42
  seff 43_7    # a task of an array
`

var fields = []string{"JobID", "JobIDRaw", "Cluster", "User", "Group", "State", "ExitCode", "NNodes", "AllocCPUS", "ElapsedRaw", "TotalCPU", "AllocTRES", "TRESUsageInTot"}

// record is a line of sacct, by field.
type record map[string]string

// job is a job or a task of an array.
type job struct {
	record
	memoryUsed float64 // bytes, by its largest step
}

// Main runs a command line.
func Main(_ node.Node, args []string) error {
	if slices.Contains(args, "--help") || slices.Contains(args, "-h") {
		fmt.Print(help)
		return nil
	}
	if len(args) != 1 || args[0] == "" || strings.Trim(args[0], "0123456789_+") != "" {
		return fmt.Errorf("%w: %q: want the number of one job, as in: seff 42", node.ErrUsage, strings.Join(args, " "))
	}
	sacct := exec.Command("sacct", "--noheader", "--parsable2", "--noconvert", "--jobs", args[0], "--format", strings.Join(fields, ","))
	sacct.Stderr = os.Stderr
	out, err := sacct.Output()
	if err != nil {
		return fmt.Errorf("seff: ask sacct: %w", err)
	}
	jobs := parseJobs(string(out))
	if len(jobs) == 0 {
		return fmt.Errorf("seff: there is no job %s; sacct lists yours", args[0])
	}
	for i, j := range jobs {
		if i > 0 {
			fmt.Println()
		}
		j.print(os.Stdout)
	}
	return nil
}

func parseJobs(text string) (jobs []job) {
	for line := range strings.SplitSeq(text, "\n") {
		values := strings.Split(line, "|")
		if len(values) != len(fields) {
			continue
		}
		r := record{}
		for i, name := range fields {
			r[name] = values[i]
		}
		if isStep := strings.Contains(r["JobID"], "."); !isStep {
			jobs = append(jobs, job{record: r})
		} else if len(jobs) > 0 {
			last := &jobs[len(jobs)-1]
			last.memoryUsed = max(last.memoryUsed, memoryIn(r["TRESUsageInTot"]))
		}
	}
	return jobs
}

func (j job) print(w io.Writer) {
	r := j.record
	fmt.Fprintf(w, "Job ID: %s\n", r["JobIDRaw"])
	if r["JobID"] != r["JobIDRaw"] {
		fmt.Fprintf(w, "Array Job ID: %s\n", r["JobID"])
	}
	fmt.Fprintf(w, "Cluster: %s\nUser/Group: %s/%s\n", r["Cluster"], r["User"], r["Group"])
	state, _, _ := strings.Cut(r["State"], " ") // as in "CANCELLED by 2000"
	if slices.Contains([]string{"PENDING", "RUNNING", "SUSPENDED", "REQUEUED"}, state) {
		fmt.Fprintf(w, "State: %s\nThe efficiency is known when the job has ended.\n", state)
		return
	}
	exitCode, _, _ := strings.Cut(r["ExitCode"], ":")
	fmt.Fprintf(w, "State: %s (exit code %s)\nNodes: %s\nCores: %s\n", state, exitCode, r["NNodes"], r["AllocCPUS"])
	elapsed, cpuUsed, memory := number(r["ElapsedRaw"]), seconds(r["TotalCPU"]), memoryIn(r["AllocTRES"])
	coreTime := elapsed * number(r["AllocCPUS"])
	fmt.Fprintf(w, "CPU Utilized: %s\n", timeText(cpuUsed))
	fmt.Fprintf(w, "CPU Efficiency: %.2f%% of %s core-walltime\n", percent(cpuUsed, coreTime), timeText(coreTime))
	fmt.Fprintf(w, "Job Wall-clock time: %s\n", timeText(elapsed))
	fmt.Fprintf(w, "Memory Utilized: %s\n", sizeText(j.memoryUsed))
	fmt.Fprintf(w, "Memory Efficiency: %.2f%% of %s\n", percent(j.memoryUsed, memory), sizeText(memory))
	// Slurm 24.11 reports the peak of the job's control group, and has no setting that leaves the page cache out.
	fmt.Fprintln(w, "The memory can include the cache of files that the job has read or written. Then the job needs less.")
}

// number returns 0 for a field that sacct leaves empty.
func number(text string) float64 {
	n, _ := strconv.ParseFloat(text, 64)
	return n
}

// seconds reads [DAYS-][HOURS:]MINUTES:SECONDS.
func seconds(text string) (sum float64) {
	days, clock, hasDays := strings.Cut(text, "-")
	if !hasDays {
		days, clock = "", text
	}
	for part := range strings.SplitSeq(clock, ":") {
		sum = sum*60 + number(part)
	}
	return number(days)*86400 + sum
}

// memoryIn returns the bytes in a list such as cpu=2,mem=512M.
func memoryIn(tres string) float64 {
	_, size, _ := strings.Cut(","+tres, ",mem=")
	size, _, _ = strings.Cut(size, ",")
	for i, unit := range []string{"K", "M", "G", "T"} {
		if digits, ok := strings.CutSuffix(size, unit); ok {
			return number(digits) * float64(int64(1024)<<(10*i))
		}
	}
	return number(size)
}

func percent(part, whole float64) float64 {
	if whole == 0 {
		return 0
	}
	return 100 * part / whole
}

func timeText(seconds float64) string {
	s := int64(seconds + 0.5)
	clock := fmt.Sprintf("%02d:%02d:%02d", s/3600%24, s/60%60, s%60)
	if days := s / 86400; days > 0 {
		return fmt.Sprintf("%d-%s", days, clock)
	}
	return clock
}

// sizeText names binary units as Slurm does.
func sizeText(bytes float64) string {
	if bytes >= 1<<30 {
		return fmt.Sprintf("%.2f GB", bytes/(1<<30))
	}
	return fmt.Sprintf("%.2f MB", bytes/(1<<20))
}
