package cli

import (
	"os"
	"path/filepath"
	"testing"
)

const inFuture = " --start 2035-03-01T09:00Z --for 1h"

func TestTheBookingsThatLoseAVolumeAreNamed(t *testing.T) {
	const evictions = `This cancels thesis \(Dr ben\)\. This takes the volume out of plots \(Dr ben\)\.`
	takeTurns(t, []turn{
		{"ana", "volume create data --size 1GiB --wait", 0, ""},
		{"ana", "volume share data", 0, ""},
		{"ben", "reserve thesis --volume data:/home" + inFuture, 0, ""},
		{"ben", "reserve plots --volume data:/data --start 2035-04-01T09:00Z --for 1h", 0, ""},
		{"ana", "volume delete data", 1, "vcnctl volume unshare data"},
		{"mia", "volume delete data", 1, "(?i)release thesis first"},
		{"ana", "volume unshare data --dry-run", 0, "(?s)would accept it.*" + evictions},
		{"ana", "volume co-owner add data ben", 0, ""},
		{"ana", "volume delete data", 1, "(?s)owner of thesis or a manager.*vcnctl change plots --remove-volume data"},
		{"ana", "volume unshare data", 0, ""},
		{"ana", "volume co-owner remove data ben --dry-run", 0, evictions},
		{"ana", "volume co-owner remove data ben", 0, evictions},
		{"ben", "show thesis", 0, "cancelled"},
		{"ben", "show plots", 0, "booked"},
		{"ana", "volume delete data", 0, ""},
	})
}

func TestTheAdviceOnClustersThatKeepAVolumeWorks(t *testing.T) {
	takeTurns(t, []turn{
		{"ana", "volume create homes --size 1GiB --wait", 0, ""},
		{"ana", "volume create data --size 1GiB --wait", 0, ""},
		{"ana", "reserve lab --for 1h --volume homes:/home --volume data:/data --wait", 0, ""},
		{"ana", "volume hand-over homes --to ben", 0, `lab: hand it over to the volume's owner \(vcnctl hand-over lab --to p-\w+\)\.\n`},
		{"mia", "volume unshare homes", 0, `lab: hand it over to the volume's owner \(vcnctl hand-over lab --to p-\w+\)\.\n`},
		{"ben", "volume unshare homes", 0, "lab: ask a manager to hand it over"},
		{"ana", "volume hand-over data --to ben", 0, "lab: hand it over to the volume's owner"},
		{"ben", "volume unshare data", 0, `lab: remove the volume there \(vcnctl change lab --remove-volume data\)`},
		{"ben", "change lab --remove-volume data", 0, ""},
		{"ana", "hand-over lab --to ben", 0, "vcnctl user add lab --members WHO --admin"},
		{"ben", "user add lab --members ben --admin", 0, ""},

		{"ana", "reserve class --repeat FREQ=DAILY;COUNT=2" + inFuture, 0, ""},
		{"ana", "user add class --members ben --series", 0, ""},
		{"ana", "hand-over class --to ben", 0, "vcnctl user add class --members WHO --admin --from now"},
		{"ben", "user add class --members ben --admin --from now", 0, ""},
		{"ben", "show class-20350302 -o json", 0, `"name": "ben",[^}]*"admin": true`},
	})
}

func TestALeaverIsToldWhatSheLeavesBehind(t *testing.T) {
	spec := filepath.Join(t.TempDir(), "run.yaml") // vcnctl run would upload a directory
	noError(t, os.WriteFile(spec, []byte("frontend: {cpus: 1, memory: 1GiB, disk: 10GiB}\nworkers: [{name: compute, count: 1, cpus: 1, memory: 1GiB, disk: 10GiB}]\nusers: [{name: ana}]\nrun: {command: [make]}\n"), 0o600))
	run := " -f " + spec + inFuture
	takeTurns(t, []turn{
		{"ana", "volume create data --size 1GiB --wait", 0, ""},
		{"ben", "volume create other --size 1GiB --wait", 0, ""},
		{"ana", "reserve lab" + inFuture, 0, ""},
		{"ana", "reserve nightly" + run, 0, ""},
		{"ana", "reserve weekly" + run, 0, ""},
		{"ana", "hand-over weekly --to ben", 0, "goes on as the account ana, and is cancelled when that member leaves"},
		{"ana", "member leave physics --dry-run", 0, `(?s)will be cancelled: nightly, weekly\..*volumes: data\..*vcnctl volume hand-over.*series: lab\..*vcnctl hand-over`},
		{"mia", "member remove ana --dry-run", 0, `(?s)nightly: their runs that have not begun are cancelled.*vcnctl volume hand-over data.*vcnctl hand-over lab`},
		{"ana", "member leave physics", 0, `(?s)You have left physics.*are cancelled: nightly, weekly\..*: data\..*: lab\.`},
		{"ben", "show weekly", 0, "cancelled"},
	})
}

func TestAMemberOfAClusterForAllMembersIsToldWhoCanEndThatRule(t *testing.T) {
	takeTurns(t, []turn{
		{"ana", "reserve grp --all-members" + inFuture, 0, ""},
		{"ben", "user remove grp ben", 1, "(?s)leaves the project.*owner, a co-owner or a manager ends that rule"},
		{"ana", "user remove grp ben --all-members", 0, ""},
	})
}

func TestTheHolderOfAnEndedProjectTokenIsSentToAManager(t *testing.T) {
	takeTurns(t, []turn{
		{"mia", "token revoke t1", 0, ""},
		{"token", "list", 1, "(?i)ask a manager of the project or an operator"},
	})
}
