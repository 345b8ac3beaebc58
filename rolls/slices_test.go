package rolls

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"vcn/rolls/guestapi"
)

const accountsCgroup = "sys/fs/cgroup/accounts/"

// program is what the kernel's files say of a process. Programs of one name are a process group.
type program struct {
	account, name string
	mib, tasks    int
}

// busyNode writes the kernel's files of a node with 1 GiB and 1000 tasks. Real processes stand for its programs.
// The function that it returns names those that were killed.
func busyNode(t *testing.T, freeMiB int, programs []program) (*shell, func() []string) {
	s := newShell(t)
	s.write("etc/vcn/users", fmt.Sprintf("anna 2001 user\nben %d user\ncleo - gone\n", os.Getuid()))
	s.write("proc/meminfo", fmt.Sprintf("MemTotal: 1048576 kB\nMemAvailable: %d kB\n", freeMiB<<10))
	s.write("proc/sys/kernel/threads-max", "1000\n")
	s.write("run/lock", "")
	s.write("dev/pts/0", "")
	mib, tasks, pids := map[string]int{}, map[string]int{}, map[string]string{}
	var killed []func() bool
	for _, p := range programs {
		cmd, done := exec.CommandContext(t.Context(), "sleep", "600"), make(chan error, 1)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		go func() { done <- cmd.Wait() }()
		killed = append(killed, func() bool {
			_ = cmd.Process.Signal(syscall.SIGTERM)
			<-done
			return cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL
		})
		pid, group := cmd.Process.Pid, slices.IndexFunc(programs, func(q program) bool { return q.name == p.name })
		s.write(fmt.Sprintf("proc/%d/stat", pid), fmt.Sprintf("%d (%s) S 1 %d 7 %s%d 0 0 0 %d\n", pid, p.name, group, strings.Repeat("0 ", 13), p.tasks, p.mib<<8))
		for _, dir := range []string{accountsCgroup, accountsCgroup + "user-" + p.account + "/"} {
			mib[dir], tasks[dir], pids[dir] = mib[dir]+p.mib, tasks[dir]+p.tasks, pids[dir]+fmt.Sprintln(pid)
			s.write(dir+"memory.current", fmt.Sprintln(mib[dir]<<20))
			s.write(dir+"pids.current", fmt.Sprintln(tasks[dir]))
			s.write(dir+"cgroup.procs", pids[dir])
		}
	}
	return s, func() (names []string) {
		for i, p := range programs {
			if killed[i]() {
				names = append(names, p.account+" "+p.name)
			}
		}
		return names
	}
}

func (s *shell) slices(command string) (string, int) {
	return s.run(nil, s.ability(guestapi.Slices), strings.Fields(command)...)
}

func TestWhoeverExceedsTheirShareLosesTheirOwnProgram(t *testing.T) {
	notebook, bash := program{"anna", "python3", 300, 9}, program{"ben", "bash", 4, 1}
	for name, c := range map[string]struct {
		freeMiB  int
		programs []program
		ends     []string
		told     string
	}{
		"free memory is anybody's": {70, []program{{"anna", "bash", 4, 1}, {"ben", "R", 850, 1}}, nil, ""},
		"the largest account, not the largest process": {60, []program{notebook, {"ben", "a", 200, 1}, {"ben", "b\x1b) c", 204, 1}}, []string{"ben b\x1b) c"},
			"Your program b???c was ended. Memory ran out, and you used the most: 404 MiB, where your share is 350 MiB."},
		"the notebook server last": {60, []program{{"ben", "jupyterhub-sing", 400, 4}, {"ben", "a", 90, 1}}, []string{"ben a"}, "Memory ran out"},
		"a service has the memory": {10, []program{bash}, nil, ""},
		"tasks below the limit":    {500, []program{bash, {"ben", "a", 1, 130}}, nil, ""},
		"tasks at the limit": {500, []program{notebook, bash, {"ben", "a", 1, 75}, {"ben", "a", 1, 74}}, []string{"ben a", "ben a"},
			"Your program a was ended. You ran too many processes and threads: 150."},
		"tasks of all together": {500, []program{{"ben", "a", 1, 135}, {"c", "a", 1, 123}, {"d", "a", 1, 123}, {"e", "a", 1, 123}, {"f", "a", 1, 123}, {"g", "a", 1, 123}},
			[]string{"ben a"}, "too many processes"},
	} {
		t.Run(name, func(t *testing.T) {
			s, killed := busyNode(t, c.freeMiB, c.programs)
			_, code := s.slices("once")
			if got := killed(); code != 0 || !slices.Equal(got, c.ends) {
				t.Errorf("exit %d, ended %q, want %q", code, got, c.ends)
			}
			for _, file := range []string{"dev/pts/0", "run/vcn-slices/ben"} {
				if got, _ := os.ReadFile(filepath.Join(s.root, file)); !strings.Contains(string(got), c.told) || c.told == "" && len(got) > 0 {
					t.Errorf("%s has %q, want %q", file, got, c.told)
				}
			}
		})
	}
}

func TestUsageOfSlicesLeavesOutCachedFiles(t *testing.T) {
	s, _ := busyNode(t, 500, []program{{"ben", "cp", 100, 3}})
	s.write(accountsCgroup+"user-ben/memory.stat", fmt.Sprintln("inactive_file", 99<<20))
	if got, _ := s.slices("usage"); got != "anna 0 562036736 0 150 0 0 0 - 0\nben 1048576 562036736 3 150 0 0 0 - 0\n" {
		t.Errorf("usage:\n%s", got)
	}
	if _, code := s.slices("end cleo"); code == 0 {
		t.Error("the programs of an unknown account were ended")
	}
}

func TestTheProgramsOfOneAccountEndOnRequest(t *testing.T) {
	s, killed := busyNode(t, 500, []program{{"anna", "bash", 4, 1}, {"ben", "bash", 4, 1}})
	_, code := s.slices("end ben")
	if got := killed(); code != 0 || !slices.Equal(got, []string{"ben bash"}) {
		t.Errorf("exit %d, ended %q", code, got)
	}
	s.want(accountsCgroup+"user-ben/cgroup.kill", "1")
}

func TestOnlyLoginsAndTimedJobsOfAccountsJoinASlice(t *testing.T) {
	me := fmt.Sprintln(os.Getpid())
	for _, c := range [][3]string{{"sshd", "anna", me}, {"cron", "anna", me}, {"atd", "anna", me}, {"sudo", "anna", ""}, {"cron", "root", ""}} {
		s := newShell(t)
		s.write("etc/ssh/authorized_keys.d/anna", "key")
		s.env = append(s.env, "PAM_SERVICE="+c[0], "PAM_USER="+c[1])
		s.run(nil, "builtin/users/slice-join")
		s.want(accountsCgroup+"user-"+c[1]+"/cgroup.procs", c[2])
	}
}
