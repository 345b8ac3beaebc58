package runcheck

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/test/refsite"
	_ "vcn/test/seed"
)

var advisedFlag = regexp.MustCompile(`--([a-z-]+) (\S+) would fit`)

// applyAdvice changes a run as vcnctl would for the flags that its warnings advise.
func applyAdvice(r Run, warnings []string) (Run, error) {
	g := r.Spec.Workers[0]
	for _, m := range advisedFlag.FindAllStringSubmatch(strings.Join(warnings, "\n"), -1) {
		var err error
		switch value := m[2]; m[1] {
		case "rolls":
			r.Spec.Rolls = strings.Split(value, ",")
		case "packages":
			r.Spec.Packages = strings.Split(value, ",")
		case "for":
			r.Length, err = api.ParseDuration(value)
		case "workers":
			g.Count, err = strconv.Atoi(value)
		case "up-to":
			g.UpTo, err = strconv.Atoi(value)
		case "cpus":
			g.CPUs, err = strconv.Atoi(value)
		case "memory":
			g.Memory, err = api.ParseQuantity(value)
		case "disk":
			g.Disk, err = api.ParseQuantity(value)
		case "device":
			g.Devices, err = api.ParseDevices(value)
		default:
			err = fmt.Errorf("vcnctl has no flag --%s", m[1])
		}
		if err != nil {
			return r, err
		}
	}
	r.Spec.Workers = []api.WorkerGroup{g}
	return r, nil
}

func wantAdviceToWork(t *testing.T, r Run, with func(*Run)) {
	t.Helper()
	if with != nil {
		with(&r)
	}
	warnings := Warnings(r)
	advised, err := applyAdvice(r, warnings)
	if left := Warnings(advised); err != nil || len(warnings) == 0 || len(left) > 0 {
		t.Errorf("%q: the advice %q leaves %q, %v", r.Spec.Run.Command, warnings, left, err)
	}
}

func withWorkers(groups ...api.WorkerGroup) func(*Run) {
	return func(r *Run) { r.Spec.Workers = groups }
}

func group(count, cpus int, memory api.Quantity) api.WorkerGroup {
	return api.WorkerGroup{Count: count, NodeShape: api.NodeShape{CPUs: cpus, Memory: memory}}
}

// batch is the run of a script with these lines behind its first one.
func batch(lines string, with func(*Run), want ...string) example {
	return example{command: "sbatch x.sh", script: "#!/bin/bash\n" + lines + "\nhostname\n", with: with, want: want}
}

func TestDirectivesAreReadAsSbatchDoes(t *testing.T) {
	checkExamples(t, []example{
		batch("\n  # why\n#SBATCH --mem 4G", nil, "x.sh:4 asks for --mem 4G,"),
		batch("#SBATCH -J 'a -N 9' --exclusive -c2 # -n 9", nil, "-c2,"),
		batch("#SBATCH\t--mem=\"4gb\"#large", nil, "--mem=4gb,"),
		batch("#SBATCH -J a\\#b -HN 2", nil, "-HN 2,"),
		batch("#SBATCH --cpus-per-t=2", nil, "--cpus 2 would"),
		batch("#SBATCH --tasks-per-node=2", nil, "--cpus 2 would"),
		batch("##SBATCH --mem=4G\n# SBATCH --mem=4G\n #SBATCH --mem=4G", nil),
		batch("set -e\n#SBATCH --mem=4G", nil),
		batch("#SBATCH --mem=4G\n#SBATCH --mem=100", nil),
		{command: "sbatch --mem 100 large.sh"},
		{command: "sbatch --mem-per-cpu=100 large.sh"},
		{command: "sbatch -t120 job.sh", want: want("the command asks for -t120,")},
		{command: "srun -W 5 --wait 5 -K -N2 true", want: want("-N2,")},
	})
}

func TestATimeBeyondTheSlotIsNamed(t *testing.T) {
	for _, limit := range []string{"60", "60:00", "59:60", "1:00:00", "0-1", "0-1:0", "0-0:59:59", "0", "UNLIMITED", "-1", "9:00:00 --time-min=30"} {
		checkExamples(t, []example{batch("#SBATCH --time="+limit, nil)})
	}
	for limit, advice := range map[string]string{
		"61": "1h11m", "60:01": "1h11m", "02:00:00": "2h10m", "1-2": "1d2h10m", "1-2:03": "1d2h13m", "0-1:00:30": "1h11m", "9:00:00 --time-min=90": "1h40m",
	} {
		e := batch("#SBATCH --time="+limit, nil, "and the slot is 1h long; --for "+advice+" would fit")
		checkExamples(t, []example{e})
		wantAdviceToWork(t, e.run(t), nil)
	}
}

func TestReferenceSiteOffersJobsTheMemoryOfItsRoll(t *testing.T) {
	site := func(rolls ...string) func(*Run) {
		return func(r *Run) {
			withWorkers(group(refsite.Workers, refsite.WorkerCPUs, api.Quantity(refsite.WorkerMemoryBytes)))(r)
			r.Rolls = rolls
		}
	}
	checkExamples(t, []example{
		batch("#SBATCH --mem=850G", site()),
		batch("#SBATCH --mem=850G", site("base@1.6", "slurm@1.6")),
		batch("#SBATCH --mem=850G", site("base@1.5", "slurm@1.5"), "a worker has 806400MiB for jobs; --memory 972GiB would fit"),
		batch("#SBATCH --mem=880G", site("base@1.6", "slurm@1.6"), "a worker has 891776MiB for jobs; --memory 910GiB would fit"),
	})
}

func TestAJobThatIsTooLargeGetsFlagsThatFit(t *testing.T) {
	two := withWorkers(group(2, 4, api.GiB))
	gpu := withWorkers(api.WorkerGroup{Count: 2, Devices: "a100=1"})
	for _, e := range []example{
		batch("#SBATCH --mem=4G", two, "x.sh:2 asks for --mem=4G, and a worker has 896MiB for jobs; --memory 5GiB would fit"),
		batch("#SBATCH --mem=897", two, "--memory 2GiB would"),
		batch("#SBATCH --mem-per-cpu=300M -c 4", two, "--mem-per-cpu=300M with -c 4, and a worker has 896MiB"),
		batch("#SBATCH --mem-per-cpu=300M -n 8", two, "--memory 2GiB would"),
		batch("#SBATCH -N 3-8", two, "the cluster has 2 workers; --workers 3 would"),
		batch("#SBATCH -n 9", two, "-n 9, and the cluster has 2 workers of 4 cores; --workers 3 would"),
		batch("#SBATCH -n 3 -c 3", two, "--workers 3 would"),
		batch("#SBATCH -n 5 -N 1", two, "-n 5, and a worker has 4 cores; --cpus 5 would"),
		batch("#SBATCH --ntasks-per-node=3 -c2", two, "--cpus 6 would"),
		batch("#SBATCH -n 4 --ntasks-per-node=1", two, "--workers 4 would"),
		batch("#SBATCH -c 8\n#SBATCH --mem=7G\n#SBATCH --nodes=4", two, "x.sh:2 asks for -c 8", "--memory 8GiB would", "x.sh:4 asks for --nodes=4"),
		batch("#SBATCH --tmp=10G", nil, "a worker has a disk of 4GiB; --disk 10GiB would"),
		batch("#SBATCH --gres=gpu", nil, "a worker has no GPU; --device POOL=1 would"),
		batch("#SBATCH --gpus=1", nil, "asks for --gpus=1,"),
		batch("#SBATCH --gres=gpu:2", gpu, "a worker has 1 a100; --device a100=2 would"),
		batch("#SBATCH --gpus-per-node=v100:1", gpu, "--device v100=1 would"),
		batch("#SBATCH -G 3", gpu, "--device a100=2 would"),
		batch("#SBATCH --gpus-per-task=2", gpu, "--device a100=2 would"),
		batch("#SBATCH -N 5", withWorkers(api.WorkerGroup{UpTo: 4}), "--up-to 5 would"),
		batch("#SBATCH -c 3", withWorkers(api.WorkerGroup{Count: 1, Dedicated: true, NodeShape: api.NodeShape{CPUs: 2}}), "--cpus 4 would"),
		batch("", withWorkers(api.WorkerGroup{}), "the command runs sbatch, and the cluster has no workers; --workers 1 would fit"),
	} {
		checkExamples(t, []example{e})
		wantAdviceToWork(t, e.run(t), nil)
	}
}

func TestAJobThatJustFitsGetsNoWarning(t *testing.T) {
	two := withWorkers(group(2, 4, api.GiB))
	checkExamples(t, []example{
		batch("#SBATCH --mem=896 -N 2 -n 8 --tmp=4G -p all", two),
		batch("#SBATCH --mem=0 -N 1-8 --ntasks-per-node=4", two),
		batch("#SBATCH --mem-per-cpu=224 -n 4 -c 2", two),
		batch("#SBATCH -N 4 -n 2", two),
		batch("#SBATCH -n 2 --ntasks-per-node=16", two),
		batch("#SBATCH -N 1 -n 2 --ntasks-per-node=1", two),
		batch("#SBATCH -n 64 --overcommit", two),
		batch("#SBATCH --gres=gpu:0\nsrun -p gpu -t 999 true", two),
		batch("#SBATCH --gres=gpu:a100:1 -G 2", withWorkers(api.WorkerGroup{Count: 2, Devices: "a100=1"})),
		batch("#SBATCH -N 4", withWorkers(api.WorkerGroup{UpTo: 4})),
		batch("#SBATCH --mem=4G", func(r *Run) { r.Nodes = []api.Node{{Name: "compute-0", Memory: 8 * api.GiB}} }),
	})
}

func TestOnlyGroupsThatRunJobsCount(t *testing.T) {
	small, large, login := group(2, 2, api.GiB), group(1, 8, 8*api.GiB), group(4, 64, 64*api.GiB)
	large.Name, login.Name, login.Appliance = "large", "login", api.LoginAppliance
	all := withWorkers(small, large, login)
	checkExamples(t, []example{
		batch("#SBATCH --mem=7G -c 8", all),
		batch("#SBATCH -N 3 -n 12", all),
		batch("#SBATCH --mem=8G -c 8", all, "a worker has 7GiB for jobs in the group large; memory: 10GiB would fit there"),
		batch("#SBATCH -N 4", all, "count: 4 would fit there"),
		batch("#SBATCH -G 1", all, "devices: {POOL: 1} would fit there"),
		batch("", withWorkers(login), "no workers"),
		batch("", withWorkers(), "no workers"),
	})
}

func TestWhatNoFlagCanGiveIsNamed(t *testing.T) {
	checkExamples(t, []example{
		batch("#SBATCH -p all,gpu", nil, "-p all,gpu, and the cluster has only the partition all; leave it out, or write sbatch --partition=all"),
		{command: "sbatch --partition=all x.sh", script: "#!/bin/sh\n#SBATCH -p gpu\n"},
		batch("#SBATCH --constraint=skylake", nil, "workers have no features; leave it out"),
		batch("#SBATCH -c 256", nil, "no cluster can have so much"),
		batch("#SBATCH --mem=4T", nil, "no cluster can have so much"),
	})
}

func TestTheAdviceFitsEveryJob(t *testing.T) {
	base := runOf(t, "true", nil)
	rapid.Check(t, func(t *rapid.T) {
		command := []string{"sbatch", "--mem=1"}
		for _, name := range strings.Fields("nodes ntasks ntasks-per-node cpus-per-task gpus gpus-per-node gpus-per-task mem mem-per-cpu tmp") {
			if rapid.IntRange(0, 2).Draw(t, "has "+name) == 0 {
				unit := map[string]string{"mem": "G", "mem-per-cpu": "00M", "tmp": "G", "nodes": rapid.SampledFrom([]string{"", "-5"}).Draw(t, "range")}[name]
				command = append(command, fmt.Sprintf("--%s=%d%s", name, rapid.IntRange(1, 4).Draw(t, name), unit))
			}
		}
		r := base
		r.Spec.Run = &api.Run{Command: append(command, "job.sh")}
		g := group(rapid.IntRange(0, 6).Draw(t, "workers"), rapid.IntRange(1, 8).Draw(t, "cpus"), api.Quantity(rapid.IntRange(1, 8).Draw(t, "memory"))*256*api.MiB)
		g.Devices = rapid.SampledFrom([]api.Devices{"", "a100=1", "a100=2"}).Draw(t, "devices")
		r.Spec.Workers = []api.WorkerGroup{g}
		advised, err := applyAdvice(r, Warnings(r))
		o := options{}
		o.read("sbatch", command[1:], position{})
		if left := Warnings(advised); err != nil || len(left) > 0 || !sizeOf(o, memoryRuleOf(advised)).fits(advised.Spec.Defaults().Workers) {
			t.Fatalf("%q: the advice %q leaves %q, %v", command, Warnings(r), left, err)
		}
	})
}
