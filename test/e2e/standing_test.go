//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

// tenCores leave four for extra workers: the frontends have five, and a new site keeps a tenth free.
func tenCores(c *testbed.Config) {
	threeSmallHosts(c)
	c.Hosts[0].CPUs = 4
}

const (
	// physicsLimit is the time limit in physicsQueue.
	physicsLimit = 2 * time.Minute

	// jobScripts writes two scripts. "logged" runs a job, and notes its start and its end. "work" takes some seconds,
	// or until the test ends.
	jobScripts = `cat >logged <<'END'
#!/bin/sh
echo "$(date +%s) $(hostname)" >>"job-$SLURM_JOB_ID"
"$@"
echo "status $?" >>"job-$SLURM_JOB_ID"
END
cat >work <<'END'
end=$(($(date +%s) + $1))
while [ ! -e stop ] && [ "$(date +%s)" -lt $end ]; do sleep 5; done
END
`
	physicsQueue = "sbatch -Q --array 1-200 -t 2 logged sh work 90\n"
	biologyQueue = `cat >Snakefile <<'END'
rule all:
    input: expand("sample-{n}", n=range(50))

rule sample:
    output: "sample-{n}"
    shell: "sh work 150; hostname >{output}"
END
setsid snakemake --cluster 'sbatch -t 8 logged' --jobs 6 --latency-wait 60 >snakemake.log 2>&1 </dev/null &
echo $! >snakemake.pid
until squeue -h | grep -q .; do kill -0 $! || { cat snakemake.log >&2; exit 1; }; sleep 2; done
`
	// firstSubmission prints when the first job that still waits was submitted.
	firstSubmission = "SLURM_TIME_FORMAT=%s squeue -h -o %V | sort -n | head -n 1\n"
	// endQueue lets the running jobs finish, and starts no others.
	endQueue = `[ ! -e snakemake.pid ] || kill -KILL $(cat snakemake.pid)
scancel -t PENDING -u alice
: >stop
while squeue -h | grep -q .; do sleep 3; done
`
)

// loggedJob is what the script "logged" has noted of a job.
type loggedJob struct {
	start  time.Time
	worker string
	rest   string // empty while it runs
}

// rivals are two projects with a standing queue each. Their clusters have the projects' names.
type rivals struct {
	login
	boot time.Duration // from sbatch until new workers ran the jobs, on the idle site
}

// TestTwoProjectsShareTheSite has a full queue take all room. Then Snakemake fills a second queue, and a course is
// booked for which both must make room.
func TestTwoProjectsShareTheSite(t *testing.T) {
	startHosts(t, tenCores)
	s := &rivals{login: newLogin(t)}
	need(t, "each project has a standing queue", s.book)
	need(t, "the first takes all that extra workers may have", s.fillSite)
	step(t, "the second gets its share", s.compete)
	step(t, "the course starts on time", s.teach)
	step(t, "no job has failed", s.checkJobs)
}

func (s *rivals) reserve(t *testing.T, name string, more ...string) api.Reservation {
	args := []string{"reserve", name, "--project", name, "--user", "alice", "--key", s.key + ".pub", "--rolls", "slurm"}
	return must[api.Reservation](t, slices.Concat(args, emulatedWith(more...))...)
}

func (s *rivals) book(t *testing.T) {
	if _, err := bed.Vcnctl(bounded(t, imagesMax), "image", "build", "--rolls", "slurm", "--packages", "snakemake"); err != nil {
		t.Fatal(err)
	}
	standing := []string{"--for", "365d", "--workers", "0", "--up-to", "8"}
	s.reserve(t, "physics", append(standing, "--frontend-cpus", "2")...)
	s.reserve(t, "biology", append(standing, "--frontend-cpus", "3", "--packages", "snakemake")...)
	for _, name := range []string{"physics", "biology"} {
		awaitState(t, name, api.StateActive, provisionMax)
	}
}

func (s *rivals) fillSite(t *testing.T) {
	submitted := s.submit(t, "physics", physicsQueue)
	s.boot = s.awaitWorkers(t, "physics", 4, submitted).Sub(submitted)
	t.Logf("on the idle site, jobs ran on four workers %v after sbatch", s.boot)
	if r := must[api.Reservation](t, "show", "physics"); len(r.Nodes) != 1+4 {
		t.Errorf("physics has %s, want four workers", nodeStates(r))
	}
}

func (s *rivals) compete(t *testing.T) {
	submitted := s.submit(t, "biology", biologyQueue)
	took := s.awaitWorkers(t, "biology", 2, submitted).Sub(submitted)
	t.Logf("biology's jobs ran on two workers %v after the first was submitted\n%s", took, ctl(t, "show", "physics"))
	if took > physicsLimit+s.boot {
		t.Errorf("that is more than a time limit of %v and a boot of %v", physicsLimit, s.boot)
	}
}

// teach books the course only now, because it halves the room for jobs that would last into it.
func (s *rivals) teach(t *testing.T) {
	course := s.reserve(t, "course", "--for", "1h", "--workers", "1", "--wait-for", "30m")
	if course.State != api.StateBooked {
		t.Fatalf("the course is %s: %s", course.State, course.Message)
	}
	promised := course.Start
	t.Log("waiting for the course, which is to start at", promised.Local().Format(time.TimeOnly))
	r := awaitState(t, "course", api.StateActive, time.Until(promised)+provisionMax)
	t.Logf("with a lead time of %s, the course was ready %v before its start", r.Lead, promised.Sub(*r.ReadyAt).Round(time.Second))
	if r.ReadyAt.After(promised) {
		t.Errorf("the course was late:\n%s", ctl(t, "events", "course"))
	}
	s.srun(t, r)
	// The course leaves room for two workers. Physics had all, and must not end up with none.
	s.awaitWorkers(t, "physics", 1, r.Provision)
	for _, name := range []string{"physics", "biology"} {
		until(t, convergeMax, name+" to have one worker", func(ctx context.Context) (bool, string) {
			r, err := query[api.Reservation](ctx, "show", name)
			return len(r.Nodes) == 1+1, fmt.Sprint(err, nodeStates(r))
		})
	}
}

func (s *rivals) checkJobs(t *testing.T) {
	for _, name := range []string{"physics", "biology"} {
		if s.run(t, askMax, name, api.FrontendName, "squeue -h -t PENDING\n") == "" {
			t.Errorf("the queue of %s has not stayed full", name)
		}
		s.run(t, convergeMax, name, api.FrontendName, endQueue)
		jobs := s.jobs(t, name)
		t.Logf("%s has run %d jobs", name, len(jobs))
		for _, j := range jobs {
			if j.rest != "status 0" { // a job that was ended has no status, and one that was queued again has two starts
				t.Errorf("a job of %s began on %s at %s, and then noted %q", name, j.worker, j.start.Format(time.TimeOnly), j.rest)
			}
		}
	}
	if log := s.run(t, askMax, "biology", api.FrontendName, "cat snakemake.log\n"); strings.Contains(log, "Error") || !strings.Contains(log, "Finished job") {
		t.Errorf("Snakemake said:\n%s", log)
	}
}

// submit fills the queue of a cluster, and returns when its first job was submitted.
func (s *rivals) submit(t *testing.T, cluster, queue string) time.Time {
	return unixTime(t, strings.TrimSpace(s.run(t, convergeMax, cluster, api.FrontendName, jobScripts+queue+firstSubmission)))
}

func unixTime(t *testing.T, text string) time.Time {
	t.Helper()
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return time.Unix(seconds, 0)
}

// jobs returns the jobs that have started in a cluster, the earliest first.
func (s *rivals) jobs(t *testing.T, cluster string) (jobs []loggedJob) {
	out := s.run(t, askMax, cluster, api.FrontendName, "shopt -s nullglob; for f in job-*; do echo $(<$f); done\n")
	for line := range strings.Lines(out) {
		if f := strings.Fields(line); len(f) >= 2 {
			jobs = append(jobs, loggedJob{unixTime(t, f[0]), f[1], strings.Join(f[2:], " ")})
		}
	}
	slices.SortFunc(jobs, func(a, b loggedJob) int { return a.start.Compare(b.start) })
	return jobs
}

// awaitWorkers waits until jobs have started on so many different workers since a time, and returns when that was so.
func (s *rivals) awaitWorkers(t *testing.T, cluster string, count int, since time.Time) (at time.Time) {
	what := fmt.Sprintf("jobs of %s to start on %d workers", cluster, count)
	t.Log("waiting for", what)
	until(t, convergeMax, what, func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", cluster)
		seen := fmt.Sprintf("%v; %s; %+v", err, nodeStates(r), r.Waiting)
		if len(slices.DeleteFunc(r.Nodes, func(n api.Node) bool { return n.State != "ready" })) < 1+count {
			return false, seen // a login costs the processors that the workers boot on
		}
		workers := map[string]bool{}
		for _, j := range s.jobs(t, cluster) {
			if j.start.Before(since) {
				continue
			}
			if workers[j.worker], at = true, j.start; len(workers) == count {
				return true, seen
			}
		}
		return false, seen
	})
	return at
}
