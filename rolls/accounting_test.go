package rolls

import (
	"testing"

	"vcn/rolls/guestapi"
)

func TestNewUsersAreRegisteredOnceAndTheirJobsReleased(t *testing.T) {
	s := newShell(t)
	s.write("etc/vcn/users", "alice 2000 admin\nbob 2001 user\ncarol 2002 user\n")
	s.write("etc/passwd", "alice:x:2000:2000:::\nbob:x:2001:2001:::\ncarol:x:2002:2002:::\n")
	s.write("etc/group", "root:x:0:\n")
	s.write("etc/shadow", "root:*:::::::\n")
	s.write("var/lib/slurm/accounting/vcn-registered", "carol\n") // the admin has deleted her from the database
	s.stub("squeue", `printf 'bob 2001 7 vcn-unregistered\nbob 2001 8 vcn-unregistered-held\n'`)
	s.stub("scontrol", `case $1 in
--oneliner) printf 'UserName=alice(2000) DefAccount=staff AdminLevel=None\nUserName=bob(2001) DefAccount=users AdminLevel=None\n' ;;
*) echo "$*" >>$STUB/updates ;;
esac`)
	s.stub("sacctmgr", "exit 1")
	if _, code := s.run(nil, s.ability(guestapi.SlurmUsers)); code != 1 || s.updates() != "" {
		t.Errorf("without the database: exit code %d after %q", code, s.updates())
	}
	s.stub("sacctmgr", `shift 2; if [ $1 = list ]; then printf 'root|\nroot|root\nstaff|\nstaff|alice\n'; else echo "$*" >>$STUB/updates; fi`)
	const want = "add account users\nadd user names=bob account=users\nupdate JobId=7,8 Account=users\nrelease 7\n"
	if _, code := s.run(nil, s.ability(guestapi.SlurmUsers)); code != 0 || s.updates() != want {
		t.Errorf("exit code %d after %q, want %q", code, s.updates(), want)
	}
	s.want("var/lib/slurm/accounting/vcn-registered", "carol\nalice\nbob\n")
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
