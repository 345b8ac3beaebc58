package rolls

import (
	"testing"

	"vcn/rolls/guestapi"
)

func TestOnlyNewUsersAreRegisteredWithSlurm(t *testing.T) {
	s := newShell(t)
	s.write("etc/slurm/users", "alice\nbob\ncarol\n")
	s.stub("sacctmgr", `shift 2; if [ $1 = list ]; then printf 'root|\nroot|root\nstaff|\nstaff|alice\n'; else echo "$*"; fi`)
	s.says(0, "add account users\nadd user names=bob,carol account=users\n", "builtin/accounting/register-users")
	s.stub("sacctmgr", "exit 1")
	s.says(1, "", "builtin/accounting/register-users")
}

func TestSeffComparesWhatAJobUsedWithWhatItHad(t *testing.T) {
	s := newShell(t)
	s.stub("sacct", `cat <<END
7_2|9|cluster|alice|alice|CANCELLED by 2000|0:15|2|4|43200|1-00:00:00|cpu=4,mem=4096M,node=2|
7_2.0|9.0|cluster|||CANCELLED|0:15|2|4|43200|23:59:59|cpu=4,mem=4096M|cpu=23:59:59,mem=1073741824,vmem=0
7_2.1|9.1|cluster|||COMPLETED|0:0|2|4|1|00:01.002|cpu=4,mem=4096M|mem=512K
END`)
	s.says(0, `State: CANCELLED (exit code 0)
Nodes: 2
Cores: 4
CPU Utilized: 1-00:00:00
CPU Efficiency: 50.00% of 2-00:00:00 core-walltime
Job Wall-clock time: 12:00:00
Memory Utilized: 1.00 GB
Memory Efficiency: 25.00% of 4.00 GB
The memory can include the cache of files that the job has read or written. Then the job needs less.
`, s.ability(guestapi.Seff), "7_2")
	s.stub("sacct", "true")
	s.says(1, "there is no job 8", s.ability(guestapi.Seff), "8")
}
