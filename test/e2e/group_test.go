//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// group is the state of TestAGroupWorksInOneCluster. Ana books the cluster, and is its admin.
type group struct {
	ana, ben, cleo *colleague
	outputs        string // the checksums of the jobs' output files in the first cluster
}

// TestAGroupWorksInOneCluster has three members share a standing queue, and then take their homes to another cluster.
func TestAGroupWorksInOneCluster(t *testing.T) {
	startHosts(t)
	ctl(t, "project", "create", "e2e")
	g := &group{ana: newColleague(t, "ana"), ben: newColleague(t, "ben"), cleo: newColleague(t, "cleo")}
	need(t, "booking", g.book)
	need(t, "their own partition and licence", g.configureSlurm)
	step(t, "a shared directory", g.shareADirectory)
	step(t, "a prolonged job", g.prolongAJob)
	step(t, "a leaver", g.cleoLeaves)
	need(t, "a new frontend", g.renewFrontend)
	step(t, "the bill", g.compareAccounts)
	need(t, "a later cluster", g.bookAgain)
	step(t, "accounting is added", g.addAccounting)
}

// works runs a script on the frontend of a cluster, as the colleague.
func (c *colleague) works(t *testing.T, cluster, script string) string {
	t.Helper()
	return c.typeIn(t, "on "+cluster+" 'bash -es' <<'SCRIPT'\n"+script+"\nSCRIPT")
}

func (c *colleague) wants(t *testing.T, script, want string) {
	t.Helper()
	if got := strings.TrimSpace(c.works(t, "lab", script)); got != want {
		t.Errorf("for %s, %q prints %q, want %q", c.name, script, got, want)
	}
}

const groupsVolumes = " --all-members --volume homes:/home --volume data:/data --wait "

func (g *group) book(t *testing.T) {
	g.ana.typeIn(t, `vcnctl volume create homes --size 1GiB
vcnctl volume create data --size 1GiB
vcnctl reserve lab --for 30d --workers 0 --up-to 1 --rolls slurm,accounting`+groupsVolumes+strings.Join(emulatedWith("--cpus", "2"), " "))
}

// configureSlurm submits before the first worker exists. Ana's long job then keeps that worker for the next steps.
func (g *group) configureSlurm(t *testing.T) {
	g.ana.works(t, "lab", `printf 'Licenses=solver:1\nPartitionName=debug Nodes=ALL\n' | sudo tee -a /etc/slurm/local.conf
sudo scontrol reconfigure
sbatch -J held -p debug -t 5 --hold --wrap 'echo held'
sbatch -J long -t 30 --wrap 'echo long; while [ ! -e stop ]; do sleep 5; done'`)
	g.ben.works(t, "lab", "sbatch --wait -p debug -L solver -t 5 --wrap 'echo ben; sleep 60'")
	g.ana.wants(t, "squeue -h -n held -o %P", "debug")
}

func (g *group) shareADirectory(t *testing.T) {
	g.ana.works(t, "lab", "mkdir /data/study; echo ana >/data/study/notes; setfacl -m u:cleo:r /data/study/notes; mkdir /data/study/runs")
	g.ben.works(t, "lab", "srun -t 5 sh -ec 'echo ben >>/data/study/notes; echo ben >/data/study/runs/first; chgrp project /data/study/runs/first' </dev/null")
	g.cleo.wants(t, `sbatch -Q --wait -t 5 --wrap 'echo cleo >>/data/study/runs/first; sleep 45'
cat /data/study/notes /data/study/runs/first | xargs; stat -c %G /data/study/runs/first; ls /home/ben 2>/dev/null || echo private`, "ana ben ben cleo\nproject\nprivate")
}

func (g *group) prolongAJob(t *testing.T) {
	end := unixTime(t, strings.TrimSpace(g.ana.works(t, "lab", `sudo scontrol update job $(squeue -h -n long -o %i) timelimit=10:00:00
SLURM_TIME_FORMAT=%s squeue -h -n long -o %e`)))
	until(t, convergeMax, "the worker to stay for the job", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		if err != nil || len(r.Nodes) < 2 {
			return false, fmt.Sprint(err, nodeStates(r))
		}
		return !r.Nodes[1].Until.Before(end), fmt.Sprint("the worker ends at ", r.Nodes[1].Until, ", and the job at ", end)
	})
}

// awaitQueue waits on the frontend, because a login costs much of an emulated core.
func awaitQueue(options, want string) string {
	return fmt.Sprintf(`timeout 480 sh -c 'until [ "$(squeue -h -o %%T %s)" = "%s" ]; do sleep 3; done'`, options, want)
}

func (g *group) cleoLeaves(t *testing.T) {
	g.cleo.works(t, "lab", "sbatch -J left -t 20 --wrap 'sleep 1000'\n"+awaitQueue("-n left", "RUNNING"))
	ctl(t, "member", "remove", "cleo", "--project", "e2e", "--yes")
	until(t, convergeMax, "all nodes to have the change", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		return err == nil && !slices.ContainsFunc(r.Nodes, api.Node.Behind), fmt.Sprint(err, r.Nodes)
	})
	g.ana.wants(t, awaitQueue("-n left", "")+"\ngetent group project | cut -d: -f4 | tr , '\\n' | sort | xargs", "ana ben")
}

func (g *group) renewFrontend(t *testing.T) {
	g.ana.typeIn(t, "vcnctl node reinstall lab frontend --wait")
	g.ana.wants(t, "squeue -h -S j -o '%j %P %T' | xargs; scontrol show licenses | grep -o solver", "held debug PENDING long all RUNNING\nsolver")
	g.ben.works(t, "lab", "sbatch --wait -p debug -L solver -t 5 --wrap 'echo ben again >>/data/study/notes; sleep 30'")
	g.ana.works(t, "lab", "scancel -n held; touch stop\n"+awaitQueue("", ""))
}

// secondsBySlurm prints lines "SOURCE USER SECONDS". Slurm sums up only whole hours for sreport, so the script
// has it sum up the present one too.
const secondsBySlurm = `from=$(date -d '3 hours ago' +%FT%H:00:00) until=$(date -d '1 hour' +%FT%H:00:00)
sacct -a -X -n -P --duplicates -S "$from" -o user,cputimeraw | sed 's/^/sacct /; s/|/ /'
sudo sacctmgr -i rollup "$from" "$until" >/dev/null
sreport -n -P -t seconds cluster AccountUtilizationByUser start="$from" end="$until" format=login,used | sed -n '/^[a-z]/ { s/^/sreport /; s/|/ /p }'`

func (g *group) compareAccounts(t *testing.T) {
	seconds := map[string]float64{}
	said := g.ana.works(t, "lab", secondsBySlurm)
	for line := range strings.Lines(said) {
		if f := strings.Fields(line); len(f) == 3 {
			n, _ := strconv.ParseFloat(f[2], 64) // a line without a number then fails the comparison
			seconds[f[0]+" "+f[1]] += n
		}
	}
	g.outputs = g.ana.works(t, "lab", "sudo sh -c 'cksum /home/*/slurm-*.out'")
	endCluster(t, "lab")

	report := must[api.LedgerReport](t, "usage", "--project", "e2e", "--from", "-7d", "--by", "person")
	var sum int64
	for _, row := range report.Rows {
		if sum += row.Charged.CPUSeconds; row.Part == api.LedgerJobs {
			seconds["usage "+row.OwnerName] += float64(row.Charged.CPUSeconds)
		}
	}
	t.Logf("core seconds: %v\n%s", seconds, ctl(t, "usage", "--project", "e2e", "--by", "person"))
	if sum != report.Total.Charged.CPUSeconds {
		t.Errorf("the rows have %d core seconds, and the total %d", sum, report.Total.Charged.CPUSeconds)
	}
	for _, name := range []string{"ana", "ben", "cleo"} {
		want := seconds["sacct "+name]
		for _, source := range []string{"sreport", "usage"} {
			if got := seconds[source+" "+name]; want == 0 || math.Abs(got-want) > 0.02*want {
				t.Errorf("%s has %v core seconds by %s, and %v by sacct:\n%s", name, got, source, want, said)
			}
		}
	}
}

func (g *group) bookAgain(t *testing.T) {
	g.ana.typeIn(t, "vcnctl reserve later --for 1h --workers 1 --rolls slurm"+groupsVolumes+strings.Join(emulated, " "))
	began := time.Now()
	for _, c := range []*colleague{g.ana, g.ben} {
		c.works(t, "later", "for _ in 1 2 3 4; do sbatch -Q --wrap 'echo later >>/data/study/notes; echo later'; done\n"+awaitQueue("", ""))
	}
	now := g.ana.works(t, "later", "sudo sh -c 'cksum /home/*/slurm-*.out'")
	t.Logf("eight more jobs took %v, and left:\n%s", time.Since(began).Round(time.Second), now)
	for line := range strings.Lines(g.outputs) {
		if !strings.Contains(now, line) {
			t.Errorf("the later cluster has changed %s", line)
		}
	}
	if added := strings.Count(now, "\n") - strings.Count(g.outputs, "\n"); added != 8 {
		t.Errorf("eight jobs have made %d output files", added)
	}
	g.ben.typeIn(t, "test $(on later 'grep -c later /data/study/notes') = 8")
}

// addAccounting renews a frontend that has run without a database, right after changes of Slurm's settings.
func (g *group) addAccounting(t *testing.T) {
	g.ana.typeIn(t, "vcnctl change later --rolls slurm,accounting --no-wait")
	g.ana.works(t, "later", `cd /etc/slurm
echo Licenses=included:1 | sudo tee licences.conf
echo Include licences.conf | sudo tee -a local.conf
echo PartitionName=late Nodes=ALL | sudo tee -a slurm.conf
sudo scontrol reconfigure
cd; sbatch -p late -t 5 --hold --wrap true`)
	g.ana.typeIn(t, "vcnctl node reinstall later frontend --wait")
	const script, want = "squeue -h -o '%P %T'; scontrol show licenses | grep -o included; sacct -n >/dev/null", "late PENDING\nincluded"
	if got := strings.TrimSpace(g.ana.works(t, "later", script)); got != want {
		t.Errorf("%q prints %q, want %q", script, got, want)
	}
}
