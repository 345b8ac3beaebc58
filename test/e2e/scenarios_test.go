//go:build rooted && scenarios

package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/tutorial"
)

// emulated makes the nodes of a blueprint small enough for processors that are emulated.
var emulated = []string{"--frontend-cpus", "1", "--frontend-memory", "1GiB", "--cpus", "1", "--memory", "768MiB"}

// emulatedWith returns some flags, and those of emulated that are not among them.
func emulatedWith(flags ...string) []string {
	var defaults []string
	for flag := range slices.Chunk(emulated, 2) {
		if !slices.Contains(flags, flag[0]) {
			defaults = append(defaults, flag...)
		}
	}
	return append(defaults, flags...)
}

// reserveBlueprint books what a blueprint asks for, for alice.
func reserveBlueprint(t *testing.T, alice login, name, blueprint string, more ...string) string {
	t.Helper()
	args := []string{"reserve", name, "--blueprint", blueprint, "--project", "e2e", "--user", "alice", "--key", alice.key + ".pub"}
	return ctl(t, slices.Concat(args, emulatedWith(more...))...)
}

// typeIn runs commands of a tutorial in a directory, and returns their output.
func typeIn(t *testing.T, limit time.Duration, dir, commands string) string {
	t.Helper()
	cmd := exec.CommandContext(bounded(t, limit), "bash", "-ec", commands)
	cmd.Env = append(os.Environ(), "VCN_CONFIG="+bed.ContextFile(), "PATH="+places.bin+":"+os.Getenv("PATH"))
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &stderr, 5*time.Second
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", commands, err, out, &stderr)
	}
	return string(out)
}

// mpiProgram returns hello.c of the tutorial.
func mpiProgram(t *testing.T) string {
	t.Helper()
	return tutorial.Read(t, "mpi.md").Block(t, "Send the program", 0)
}

const (
	farmComputesSays = "rank 0 of 2 on compute-0\nrank 1 of 2 on compute-1\n"
	// farmRecords counts the jobs so far. One of them ran before the frontend was ready.
	farmRecords = `while squeue -h | grep -q .; do sleep 0.5; done
sacct -X -n -P -o jobname,state | sort | uniq -c | sed 's/^ *//'
`
	farmRecordsSays = "1 hello|COMPLETED\n1 vcn-mpi|COMPLETED\n4 wrap|COMPLETED\n"
	// farmMails waits for the mail about a job's end.
	farmMails = `sbatch -J told --mail-type=END -o /dev/null --wrap true 2>&1 >/dev/null
timeout 60 sh -c 'until grep -so "Name=told Ended" /var/mail/alice; do sleep 1; done'
true
`
	// farmIsBusy leaves a job that ends only if it is started a second time.
	farmIsBusy = `sbatch -J long -N2 -o /dev/null --wrap 'test -n "$SLURM_RESTART_COUNT" || sleep 900; srun hostname >>frames/after.txt' >/dev/null
until squeue -h -t R -n long | grep -q .; do sleep 0.5; done
`
	// farmGoesOn waits for that job. Slurm starts it two minutes after it was stopped.
	farmGoesOn = `while squeue -h -n long | grep -q .; do sleep 1; done
sort frames/after.txt
sacct -X -n -P --name long -o state
`
	farmGoesOnSays = "compute-0\ncompute-1\nCOMPLETED\n"
)

// TestFarm follows the tutorial of an MPI job. Then its work goes on after a pause.
func TestFarm(t *testing.T) {
	startHosts(t)
	alice, here := newLogin(t), t.TempDir()
	page := tutorial.Read(t, "mpi.md").With(t,
		"--project demo", "--project e2e --user alice --key "+alice.key+".pub", "vcnctl cp", "vcnctl cp -i "+alice.key)
	releaseLater(t, "farm")
	typeIn(t, imagesMax+provisionMax, here, page.Block(t, "Reserve", 0))
	awaitState(t, "farm", api.StateActive, provisionMax)

	hello := filepath.Join(here, "hello.c")
	if err := os.WriteFile(hello, []byte(mpiProgram(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	typeIn(t, askMax, here, page.Block(t, "Send the program", 1))
	alice.run(t, convergeMax, "farm", api.FrontendName, "set -e\n"+page.Block(t, "Run the job", 0))
	got := typeIn(t, askMax, here, page.Block(t, "Fetch the results", 0))
	if want := page.Block(t, "Fetch the results", 1); got != want {
		t.Errorf("the farm says:\n%swant:\n%s", got, want)
	}
	renderFrames(t, alice, "farm")
	if got := alice.run(t, askMax, "farm", api.FrontendName, farmRecords); got != farmRecordsSays {
		t.Errorf("the record of jobs says:\n%swant:\n%s", got, farmRecordsSays)
	}
	if got := alice.run(t, askMax, "farm", api.FrontendName, farmMails); got != "Name=told Ended\n" {
		t.Errorf("the mail about a job says %q", got)
	}

	alice.run(t, convergeMax, "farm", api.FrontendName, farmIsBusy)
	ctl(t, "park", "farm")
	awaitState(t, "farm", api.StateParked, releaseMax)
	ctl(t, "resume", "farm", "--for", "2h")
	awaitState(t, "farm", api.StateActive, provisionMax)
	if got := alice.run(t, convergeMax, "farm", api.FrontendName, farmGoesOn); got != farmGoesOnSays {
		t.Errorf("after the pause the farm says:\n%swant:\n%s", got, farmGoesOnSays)
	}
	typeIn(t, askMax, here, page.Block(t, "Give the cluster back", 0))
}

// releaseLater gives the hosts to the next scenario when this one has ended, however it ended.
func releaseLater(t *testing.T, args ...string) {
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), askMax)
		defer cancel()
		if _, err := bed.Vcnctl(ctx, append([]string{"release"}, args...)...); err != nil {
			t.Log(err)
		}
	})
}

// keyCommand is what somebody is sent who has no key yet.
var keyCommand = regexp.MustCompile(`(?m)^[^\n]*\(([a-z-]+)\), until .*\n  vcnctl (key set .*)$`)

// TestClass is a course of two dates. Its homes outlive them, and one student gives way to another.
func TestClass(t *testing.T) {
	startHosts(t)
	teacher, anna, ben, juergen, zoe := newLogin(t), newLogin(t), newLogin(t), newLogin(t), newLogin(t)
	here := t.TempDir()
	list := func(name string, lines ...string) string {
		file := filepath.Join(here, name)
		if err := os.WriteFile(file, []byte("Vorname;Nachname;Schlüssel\n"+strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	students := list("students.csv", "Anna;Muster;"+anna.pub, "Ben;Becker;"+ben.pub, "Jürgen;Müller;", "Clara;Schmidt;", "Doris;Weiß;",
		"Emre;Çelik;", "Frida;Fischer;", "Gabriel;Garcia;", "Hanna;Huber;", "Irina;Ivanova;")

	ctl(t, "volume", "create", "course", "--size", "1GiB", "--project", "e2e")
	start := time.Now().Add(24 * time.Hour).UTC().Format("2006-01-02T15:04Z")
	said := reserveBlueprint(t, teacher, "course", "class", "--workers", "1", "--volume", "course:/home",
		"--users", students, "--codes", "--start", start, "--repeat", "FREQ=WEEKLY;COUNT=2")
	releaseLater(t, "course", "--series")
	commands := keyCommand.FindAllStringSubmatch(said, -1)
	if len(commands) != 8 || commands[0][1] != "juergen-mueller" {
		t.Fatalf("of ten people eight need a code; vcnctl says:\n%s", said)
	}
	ctl(t, append(strings.Fields(commands[0][2]), "--key", juergen.key+".pub")...)
	dates := must[api.Series](t, "series", "show", "course").Reservations
	if len(dates) != 2 {
		t.Fatalf("the course has %d dates", len(dates))
	}

	first, second := dates[0].Name, dates[1].Name
	ctl(t, "change", first, "--start", "asap")
	awaitState(t, first, api.StateActive, provisionMax)
	const work = "set -e\numask 077\nsrun python3 -c 'import numpy; print(numpy.arange(10).sum())' </dev/null >homework\ncat homework\n"
	for account, who := range map[string]login{"anna-muster": anna, "ben-becker": ben, "juergen-mueller": juergen} {
		if got := who.run(t, convergeMax, account+"@"+first, api.FrontendName, work); got != "45\n" {
			t.Errorf("the homework of %s is %q", account, got)
		}
	}
	ctl(t, "user", "remove", "course", "ben-becker", "--series", "--yes")
	ctl(t, "user", "add", "course", "--users", list("new.csv", "Zoe;Zimmer;"+zoe.pub), "--series")
	ctl(t, "release", first)

	ctl(t, "change", second, "--start", "asap")
	awaitState(t, second, api.StateActive, provisionMax)
	for account, who := range map[string]login{"anna-muster": anna, "juergen-mueller": juergen} {
		if got := who.run(t, convergeMax, account+"@"+second, api.FrontendName, "cat homework\n"); got != "45\n" {
			t.Errorf("on the second date the homework of %s is %q", account, got)
		}
	}
	const look = "ls -A | grep -c homework; cat /home/ben-becker/homework 2>&1 | sed 's/.*: //'; sudo -n true 2>/dev/null || echo no admin\n"
	if got := zoe.run(t, convergeMax, "zoe-zimmer@"+second, api.FrontendName, look); got != "0\nPermission denied\nno admin\n" {
		t.Errorf("Zoe, who came for Ben, finds %q", got)
	}
	if err := ben.shell(bounded(t, askMax), "ben-becker@"+second, api.FrontendName, "true\n").Run(); err == nil {
		t.Error("Ben, who has left, can log in")
	}
	if got := teacher.run(t, askMax, second, api.FrontendName, "sudo cat /home/ben-becker/homework\n"); got != "45\n" {
		t.Errorf("the teacher finds %q in Ben's home", got)
	}
}
