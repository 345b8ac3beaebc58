package cli

import (
	"regexp"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// turn is a command line of one person. Its output must match the pattern says.
type turn struct {
	who, line string
	code      int
	says      string
}

// takeTurns runs command lines in the project physics, which has the members ana and ben and the manager mia.
func takeTurns(t *testing.T, turns []turn) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.says(t, "project create physics", app.ExitOK)
		h.says(t, "policy set --keep-deleted 3d", app.ExitOK)
		tokens := map[string]string{"token": h.token(api.TokenProject, "t1", "physics", tokenLife)}
		for name, role := range map[string]api.ProjectRole{"ana": api.RoleMember, "ben": api.RoleMember, "mia": api.RoleManager} {
			h.Member("physics", name, role)
			session, err := h.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: name, Name: "Dr " + name}, time.Hour)
			noError(t, err)
			tokens[name] = session
		}
		for _, turn := range turns {
			code, stdout, stderr := h.runAs(t.Context(), tokens[turn.who], argsOf(turn.line)...)
			if code != turn.code || !regexp.MustCompile(turn.says).MatchString(stdout+stderr) {
				t.Fatalf("%s runs %q: exit code %d, want %d and %q in\n%s%s", turn.who, turn.line, code, turn.code, turn.says, stdout, stderr)
			}
		}
	})
}

// noNames matches a completion that offers nothing.
const noNames = `^:4\n`

func TestAVolumeIsSharedCoOwnedAndHandedOver(t *testing.T) {
	const reserve = "reserve lab --for 1h --volume data:/data --wait"
	takeTurns(t, []turn{
		{"ana", "volume create data --size 1GiB --wait", 0, "It is private. To let all members mount it: vcnctl volume share data"},
		{"ben", "volume list", 0, `data .* Dr ana +private`},
		{"ben", "__complete volume clone d", 0, noNames},
		{"ben", reserve, 1, "private to Dr ana"},
		{"ana", "volume share data", 0, "data is shared. All members"},
		{"ben", "volume show data", 0, `Owner: +Dr ana\nSharing: +shared`},
		{"ben", "__complete volume clone d", 0, "^data\n"},
		{"ben", "__complete volume delete d", 0, noNames},
		{"ben", "volume delete data", 1, "belongs to Dr ana"},
		{"ben", reserve, 0, `\(as ben\)`},
		{"ana", "volume unshare data", 0, `(?s)data is private. Only Dr ana, the project's managers.*It stays in lab, where others`},
		{"ben", "volume co-owner add data ben", 1, "belongs to Dr ana"},
		{"ana", "volume co-owner add data ben --dry-run", 0, "would accept it"},
		{"ben", "volume share data", 1, "belongs to Dr ana"},
		{"ana", "volume co-owner add data ben mia", 0, `Co-owners: +Dr (ben|mia), Dr (ben|mia)`},
		{"ana", "volume co-owner remove data ben", 0, `(?s)Co-owners: +Dr mia\n.*Only Dr ana, Dr mia, the.*It stays in lab, where others`},
		{"ana", "volume hand-over data", 2, "--to PERSON or --to-project"},
		{"ana", "volume hand-over data --to ben --to-project", 2, "--to PERSON or --to-project"},
		{"ana", "volume hand-over data --to cleo", 2, "vcnctl member list"},
		{"ana", "volume hand-over data --to ben", 0, "data now belongs to Dr ben.\ndata is private. Only Dr ben, the project's"},
		{"ben", "volume hand-over data --to-project", 0, "now belongs to project physics.\ndata is private. Only the project's tokens"},
		{"ben", "volume share data", 1, "belongs to project physics"},
		{"token", "volume share data", 0, "data is shared"},
		{"token", "volume create other --size 1GiB --home", 1, "a home belongs to a person"},
		{"ana", "volume create mine --size 1GiB --home", 0, "It is private"},
		{"ben", "volume list", 0, `mine .* Dr ana +private +personal home`},
	})
}

func TestAClusterAndASeriesAreCoOwnedAndHandedOver(t *testing.T) {
	takeTurns(t, []turn{
		{"ana", "reserve lab --for 1h --wait", 0, `\(as ana\)`},
		{"ben", "show lab", 0, `(?s)Owner: +Dr ana\n.*You have no account there`},
		{"ben", "ssh lab", 1, "lab has no account of yours"},
		{"ben", "files download lab", 1, "Dr ana|no account of yours"},
		{"ben", "user add lab --members ben", 1, "belongs to Dr ana"},
		{"ben", "__complete release l", 0, noNames},
		{"ben", "__complete show l", 0, "^lab\n"},
		{"ana", "user add lab --members ben", 0, ""},
		{"ben", "show lab", 0, `\(as ben\)`},
		{"ana", "co-owner add lab", 2, "a PERSON"},
		{"ana", "co-owner add lab cleo", 2, "vcnctl member list"},
		{"ana", "co-owner add lab ben --dry-run", 0, "would accept it"},
		{"ben", "extend lab 1h", 1, "belongs to Dr ana"},
		{"ana", "co-owner add lab ben", 0, `Owner: +Dr ana\nCo-owners: +Dr ben\n`},
		{"ben", "__complete hand-over l", 0, "^lab\n"},
		{"ben", "show lab", 0, `Co-owners: +Dr ben\n`},
		{"ben", "co-owner add lab mia", 1, "only its owner and managers can name co-owners"},
		{"ben", "co-owner remove lab ben", 0, `(?s)Co-owners: +none.*vcnctl user list lab`},
		{"ben", "hand-over lab --to ben --dry-run", 1, "belongs to Dr ana"},
		{"ana", "hand-over lab --to ben --dry-run", 0, "would accept it"},
		{"ana", "hand-over lab --to-project", 0, "lab now belongs to project physics"},
		{"token", "release lab", 0, ""},

		{"ana", "reserve class --start 2035-03-01T09:00Z --for 1h --repeat FREQ=DAILY;COUNT=2", 0, ""},
		{"ana", "co-owner add class-20350302 ben", 0, `Name: +class\n`},
		{"ben", "series show class", 0, `Owner: +Dr ana\nCo-owners: +Dr ben\n`},
		{"ben", "member orphans", 1, "manager"},
		{"mia", "member remove ana", 0, ""},
		{"mia", "member orphans", 0, `series +class +physics +Dr ana`},
		{"mia", "hand-over class --to ben", 0, "class now belongs to Dr ben"},
		{"mia", "member orphans -o json", 0, `"items": \[\]`},
	})
}

func TestANameMeansTheCallersOwnDeletedVolume(t *testing.T) {
	takeTurns(t, []turn{
		{"ana", "volume create data --size 1GiB --wait", 0, ""},
		{"ana", "volume delete data", 0, ""},
		{"ben", "volume create data --size 2GiB --wait", 0, ""},
		{"ben", "volume delete data", 0, ""},
		{"ana", "volume undelete data", 0, `Took back data \(1GiB`},
		{"ana", "volume undelete data other", 1, "belongs to Dr ben"},
	})
}

func TestARunDoesNotKeepItsHomesOnAColleaguesBlankVolume(t *testing.T) {
	run := "run data --for 1h --keep-homes 1GiB --dir " + t.TempDir() + " --dry-run -- true"
	takeTurns(t, []turn{
		{"ana", "volume create data --size 1GiB --wait", 0, ""},
		{"ben", run, 1, `Give the run another name\n`},
		{"ana", "volume share data", 0, ""},
		{"ben", run, 1, "To use that volume, give --volume data:/home"},
		{"ana", run, 0, "the homes are on the data volume data"},
	})
}
