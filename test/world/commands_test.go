package world

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"vcn/fsm"
)

var commandsFlag = flag.Bool("commands", false, "compare the commands that no world commits with their list; it is for the worlds of make test-world")

// neverCommitted lists the commands that the state takes in none of the worlds of make test-world, each with its reason.
var neverCommitted = map[string]string{
	"AccountKeysSet":     "no user changes the keys of an account",
	"PeopleEdit":         "no teacher corrects a class list",
	"GoneVolumesForget":  "a record stays for 30 days; a scenario lasts that long",
	"TransferTimeout":    "no simulated copy hangs for hours",
	"CodesChange":        "no owner hands out codes for accounts",
	"HostCheckNote":      "the check of a host boots a real guest",
	"HostPeerSet":        "worlds elect their leader without a Raft group",
	"HostPinSet":         "simulated hosts have no certificates",
	"InvitationAccept":   "nobody is invited",
	"InvitationSet":      "managers add members directly",
	"JobsNote":           "simulated frontends keep no history of jobs",
	"LinkUsed":           "links are opened through the pages, which worlds lack",
	"ImageDamageNote":    "only a scenario damages an image",
	"RepositoryCheckAsk": "only a scenario damages the repository",
	"NetworkFaultNote":   "simulated hosts do not probe their networks",
	"PriceSet":           "operators set no prices",
	"ProjectDefaultSet":  "operators set the limits of each project by itself",
	"ProjectRemove":      "projects last as long as their world",
	"RollAdd":            "all worlds share one small catalog",
	"RollRemove":         "no roll is added",
	"RotationStep":       "simulated gossip has no keys",
	"SessionEnd":         "nobody logs out",
	"SnapshotKeySet":     "snapshots of the state are not sealed",
}

// rarelyCommitted lists the commands that fewer than rareBelow worlds commit. Any change can make that none.
var rarelyCommitted = map[string]string{
	"ReservationFail": "the build of an image seldom fails for good",
	"ResizeCancel":    "a lost frontend seldom lacks room only for the size that it awaits; a scenario has that",
	"RoomBorrow":      "a lost frontend seldom lacks room where one of its workers could give some",
	"RoomReturn":      "it follows RoomBorrow",
	"VolumeAdopt":     "a merge seldom leaves an unknown volume",
	"VolumeDiscard":   "a merge seldom leaves an unknown volume",
}

const rareBelow = 10

// commandCounts says in how many worlds the state has taken each command.
type commandCounts map[fsm.Type]int

// countLine is how a process that plays a share of the worlds reports one count.
const countLine = "command %d in %d worlds\n"

func (counts commandCounts) print() {
	for command, worlds := range counts {
		fmt.Printf(countLine, command, worlds)
	}
}

// addPrinted adds the counts in the output of another process, and returns the rest of that output.
func (counts commandCounts) addPrinted(output string) string {
	var rest strings.Builder
	for line := range strings.Lines(output) {
		var command fsm.Type
		var worlds int
		if _, err := fmt.Sscanf(line, countLine, &command, &worlds); err != nil {
			rest.WriteString(line)
			continue
		}
		counts[command] += worlds
	}
	return rest.String()
}

// allCommands reads the samples of package fsm, whose tests demand one for each command.
func allCommands(t *testing.T) map[string]fsm.Type {
	t.Helper()
	samples, err := os.ReadFile("../../fsm/testdata/commands.golden")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]fsm.Type{}
	for line := range strings.Lines(string(samples)) {
		var command fsm.Type
		var name string
		if _, err := fmt.Sscan(line, &command, &name); err != nil {
			t.Fatalf("sample %.40q: %v", line, err)
		}
		all[name] = command
	}
	return all
}

// checkList compares the counts with neverCommitted and rarelyCommitted.
func (counts commandCounts) checkList(t *testing.T) {
	all := allCommands(t)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch worlds, reason := counts[all[name]], neverCommitted[name]; {
		case rarelyCommitted[name] != "" && worlds >= rareBelow:
			t.Errorf("%d worlds commit %s: remove it from rarelyCommitted", worlds, name)
		case rarelyCommitted[name] != "":
			t.Logf("%d worlds commit %s: %s", worlds, name, rarelyCommitted[name])
		case worlds == 0 && reason == "":
			t.Errorf("no world commits %s: let people or faults cause it, or give the reason in neverCommitted", name)
		case worlds > 0 && reason != "":
			t.Errorf("%d worlds commit %s: remove it from neverCommitted", worlds, name)
		case worlds == 0:
			t.Logf("no world commits %s: %s", name, reason)
		}
	}
	listed := maps.Clone(neverCommitted)
	maps.Copy(listed, rarelyCommitted)
	for name := range listed {
		if _, known := all[name]; !known {
			t.Errorf("%s is listed, and is no command", name)
		}
	}
}
