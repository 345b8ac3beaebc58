package world

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/fstest"
	"testing/synctest"
	"time"
	"uuid"

	"vcn/fsm"
	"vcn/rolls"
	"vcn/rolls/guestapi"
)

var (
	worldsFlag   = flag.Int("worlds", 20, "how many worlds to play")
	firstFlag    = flag.Uint64("first", 1, "seed of the first of them")
	freshFlag    = flag.Bool("fresh", false, "take the first seed from the clock, to play worlds that nobody has played")
	stepFlag     = flag.Uint64("every", 1, "play every so-manieth seed")
	seedFlag     = flag.Uint64("seed", 0, "play this world alone, and tell its story")
	failuresFlag = flag.Int("failures", 3, "stop after so many worlds have failed")
	allFlag      = flag.Bool("all", false, "play all worlds, and print one line for each that fails")
	restoresFlag = flag.Bool("restores", false, "give each world a restore, and count only those in which it happens")
	withoutFlag  = flag.String("without", "", "leave out these faults of the world, such as 0,3")
)

// One processor, so that goroutines which wake together run in one order.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(2000) // a world is small, and soon gone
	if flag.Parse(); *freshFlag {
		*firstFlag = uint64(time.Now().UnixNano())
	}
	os.Exit(m.Run())
}

// oneRoll returns a catalog with one small roll, which is in every recipe.
func oneRoll(t *testing.T) *rolls.Catalog {
	t.Helper()
	r, err := rolls.Load(fstest.MapFS{
		"base/roll.yaml": &fstest.MapFile{Data: []byte("name: base\nversion: \"1\"\ndescription: for tests\nsecrets: [{name: hostkey, kind: ssh-ed25519, per: node}]\napply:\n  \"*\":\n" +
			"    files: [{path: /usr/lib/vcn/handover, source: hostname}, {path: /usr/lib/vcn/mount-read-only, source: hostname}, {path: /usr/lib/vcn/queue, source: hostname}, {path: /usr/lib/vcn/queue.d/one, source: hostname}]\n" +
			"    seed: [{path: /etc/hostname, source: hostname}, {path: /etc/vcn/volumes, source: hostname}, {path: /etc/hosts, source: hosts, live: true}]\n    reload: [\"true {{.Node.Name}}\"]\n")},
		"base/hosts":    &fstest.MapFile{Data: []byte("{{range .Nodes}}{{.Name}} {{end}}\n")},
		"base/hostname": &fstest.MapFile{Data: []byte("{{.Node.Name}}\n")},
	}, "base")
	if err != nil {
		t.Fatal(err)
	}
	home := &rolls.Roll{Name: "home", Version: "2", Description: "gives the homes a disk", Apply: map[string]rolls.Apply{"*": {}}}
	runner := &rolls.Roll{Name: runnerRoll, Version: "1", Description: "starts runs", Apply: map[string]rolls.Apply{"frontend": {Abilities: []guestapi.Ability{guestapi.Run}}}}
	follower := &rolls.Roll{Name: followerRoll, Version: "1", Description: "lets limits follow workers", Apply: map[string]rolls.Apply{"*": {Abilities: []guestapi.Ability{guestapi.OpenJobs}}}}
	inventory := &rolls.Roll{Name: inventoryRoll, Version: "1", Description: "lists additions", Apply: map[string]rolls.Apply{"*": {Abilities: []guestapi.Ability{guestapi.Inventory}}}}
	c, err := rolls.NewCatalog(r, home, follower, inventory, runner)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// outcome is what became of one world.
type outcome struct {
	failure                string
	digest                 uint64
	steps, entries, faults int
	passed                 time.Duration
	worked, copied         map[string]int
	commands               map[fsm.Type]bool
	excused                map[excuse]bool
	restored               bool
}

// tempDir is read before any world changes it.
var tempDir = os.TempDir()

// play lets one world happen.
func play(t *testing.T, c *rolls.Catalog, seed uint64, faults []fault, bad tamper, story io.Writer) (out outcome) {
	t.Helper()
	simulate(t, seed, func(dir string) {
		w := newWorld(seed, faults, dir, c, story)
		w.tamper = bad
		w.live()
		out = outcome{w.failure, w.digest, w.sched.steps, int(w.log.index), w.befallen, time.Since(w.began), w.worked, w.copied, w.commands, w.excused, w.gaps.era > 0}
		w.close()
	})
	return out
}

// simulate runs f in virtual time, with a directory of its own. The seed decides all ids and secrets.
func simulate(t *testing.T, seed uint64, f func(dir string)) {
	t.Helper()
	memory := "/dev/shm" // each write there is durable at once
	if _, err := os.Stat(memory); err != nil {
		memory = tempDir
	}
	dir, err := os.MkdirTemp(memory, "vcn-world-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	t.Setenv("TMPDIR", dir) // seeds are packed there
	// The times in UUIDs keep rising unless the clock goes back. One ID in real time makes sure that it does, so that
	// this world's IDs do not depend on the world before.
	uuid.NewV7()
	cryptotest.SetGlobalRandom(t, seed)
	synctest.Test(t, func(*testing.T) { f(dir) })
}

// TestWorld plays the same worlds each time, or new ones with -fresh. With -seed it plays one of them again.
func TestWorld(t *testing.T) {
	counts := commandCounts{}
	switch {
	case *seedFlag != 0:
		playAgain(t)
	case *worldsFlag >= 1000 && *stepFlag == 1 && runtime.NumCPU() > 1:
		playBesideEachOther(t, *firstFlag, counts)
	default:
		playMany(t, *firstFlag, counts)
	}
	switch {
	case !*commandsFlag:
	case *stepFlag > 1:
		counts.print()
	case !t.Failed() || *allFlag: // else some worlds may not have been played
		counts.checkList(t)
	}
}

// playBesideEachOther shares the worlds between processes, one for each processor.
func playBesideEachOther(t *testing.T, first uint64, counts commandCounts) {
	n := runtime.NumCPU()
	t.Logf("%d worlds from seed %d on, in %d processes", *worldsFlag, first, n)
	var timeout time.Duration
	if deadline, ok := t.Deadline(); ok {
		timeout = time.Until(deadline) * 99 / 100 // they end before this process, which then shows their stacks
	}
	var parts []*exec.Cmd
	var said []*strings.Builder
	for i := range n {
		var b strings.Builder
		c := exec.Command(os.Args[0], "-test.run=^TestWorld$", "-test.v", "-test.timeout="+timeout.String(), fmt.Sprintf("-worlds=%d", (*worldsFlag+n-1-i)/n),
			fmt.Sprintf("-first=%d", first+uint64(i)), fmt.Sprintf("-every=%d", n), fmt.Sprintf("-commands=%t", *commandsFlag),
			fmt.Sprintf("-failures=%d", *failuresFlag), fmt.Sprintf("-all=%t", *allFlag), fmt.Sprintf("-restores=%t", *restoresFlag))
		c.Stdout, c.Stderr = &b, &b
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		parts, said = append(parts, c), append(said, &b)
	}
	for i, c := range parts {
		tell := t.Logf
		if c.Wait() != nil {
			tell = t.Errorf
		}
		output := counts.addPrinted(said[i].String())
		tell("process %d: %s\n%s", i, c.ProcessState, strings.TrimSpace(strings.TrimPrefix(output, "=== RUN   TestWorld")))
	}
}

// faultsOf returns the faults that the flags give a world.
func faultsOf(seed uint64) []fault {
	if *restoresFlag {
		return withRestore(seed, planFaults(seed))
	}
	return planFaults(seed)
}

func playMany(t *testing.T, first uint64, counts commandCounts) {
	c := oneRoll(t)
	var passed time.Duration
	steps, entries, faults, failed, began := 0, 0, 0, 0, time.Now()
	played, restored, excused := 0, 0, map[excuse]int{}
	for seed := first; played < *worldsFlag; seed += *stepFlag {
		out := play(t, c, seed, faultsOf(seed), tamper{}, nil)
		if out.restored {
			restored++
		}
		if out.restored || !*restoresFlag {
			played++
		}
		for e := range out.excused {
			excused[e]++
		}
		for command := range out.commands {
			counts[command]++
		}
		passed += out.passed
		steps, entries, faults = steps+out.steps, entries+out.entries, faults+out.faults
		if out.failure == "" {
			continue
		}
		if *allFlag {
			t.Errorf("seed %d, restored=%t: %.300s", seed, out.restored, strings.ReplaceAll(out.failure, "\n", " "))
			continue
		}
		tellOf(t, c, seed, out)
		if failed++; failed == *failuresFlag {
			t.Fatal("more worlds may fail; these come first")
		}
	}
	t.Logf("%d worlds from seed %d on: %.0f days with %d steps, %d log entries and %d faults in %s", *worldsFlag, first, passed.Hours()/24, steps, entries, faults, time.Since(began).Round(time.Second))
	t.Logf("%d worlds had a restore; so many needed each excuse:", restored)
	for _, e := range slices.Sorted(maps.Keys(excuseReasons)) {
		t.Logf("%5d  %s: %s", excused[e], e, excuseReasons[e])
	}
}

// tellOf reports a world that failed, with as few of its faults as it takes.
func tellOf(t *testing.T, c *rolls.Catalog, seed uint64, out outcome) {
	t.Helper()
	var without []string
	all := faultsOf(seed)
	for i := range all {
		try := append(slices.Clone(without), strconv.Itoa(i))
		if less := play(t, c, seed, leave(all, try), tamper{}, nil); less.failure != "" {
			without, out = try, less
		}
	}
	again := fmt.Sprintf("go test ./test/world -run TestWorld -seed %d", seed)
	if *restoresFlag {
		again += " -restores"
	}
	if len(without) > 0 {
		again += " -without " + strings.Join(without, ",")
	}
	t.Errorf("%s\nplay it again: %s", out.failure, again)
}

// leave returns the faults but those of these numbers.
func leave(all []fault, without []string) []fault {
	var out []fault
	for i, f := range all {
		if !slices.Contains(without, strconv.Itoa(i)) {
			out = append(out, f)
		}
	}
	return out
}

func playAgain(t *testing.T) {
	path := filepath.Join(tempDir, fmt.Sprintf("vcn-world-%d.txt", *seedFlag))
	story, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer story.Close()
	faults := leave(faultsOf(*seedFlag), strings.Split(*withoutFlag, ","))
	out := play(t, oneRoll(t), *seedFlag, faults, tamper{}, story)
	for _, f := range faults {
		t.Log(f)
	}
	t.Logf("%d steps, %d entries in the log; the story is in %s", out.steps, out.entries, path)
	if out.failure != "" {
		t.Error(out.failure)
	}
}

func TestAWorldHappensTheSameWayAgain(t *testing.T) {
	c, first := oneRoll(t), *firstFlag
	for i := range uint64(*worldsFlag)/100 + 3 {
		seed := first + i
		one, two := play(t, c, seed, planFaults(seed), tamper{}, nil), play(t, c, seed, planFaults(seed), tamper{}, nil)
		if !reflect.DeepEqual(one, two) {
			t.Errorf("world %d happened as %+v and as %+v", seed, one, two)
		}
	}
}
