package accounts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

const (
	cancelTimeout = 20 * time.Second
	// killAfter is how long programs have to end by themselves.
	killAfter = 2 * time.Second
)

// removeAccount ends what a disabled account does here, and deletes it. It stays while its jobs cannot be
// cancelled, because nobody would know whose they are.
func (s *syncer) removeAccount(name string, uid int) {
	cancelled := s.cancelJobs(name)
	s.node.WriteToTerminals(uid, "Your account on this cluster was removed.")
	killPrograms(name)
	if !cancelled {
		fmt.Fprintf(os.Stderr, "the scheduler does not answer: the jobs of %s are cancelled later\n", name)
		return
	}
	// userdel also fails for what it could not tidy up after the deletion.
	if err := runProgram("userdel", "--force", name); err != nil && !s.isDeleted(name) {
		s.noteFailure(name+" is shut out, but the account cannot be deleted", err)
	}
}

func (s *syncer) isDeleted(name string) bool {
	db, err := loadDatabase(s.node)
	if err != nil {
		return false
	}
	_, known := db.UID(name)
	return !known
}

// cancelJobs cancels an account's jobs, and reports whether that is done. The frontend does it for all nodes.
func (s *syncer) cancelJobs(name string) bool {
	if s.frontend && !s.schedulerDown {
		ctx, cancel := context.WithTimeout(context.Background(), cancelTimeout)
		defer cancel()
		err := exec.CommandContext(ctx, "scancel", "--user="+name).Run()
		s.schedulerDown = err != nil && !errors.Is(err, exec.ErrNotFound)
	}
	return !s.schedulerDown
}

// killPrograms ends the programs of an account. pkill and pgrep fail if there are none.
func killPrograms(name string) {
	_ = runProgram("pkill", "-TERM", "-U", name)
	deadline := time.Now().Add(killAfter)
	for time.Now().Before(deadline) && runProgram("pgrep", "-U", name) == nil {
		time.Sleep(killAfter / 10)
	}
	_ = runProgram("pkill", "-KILL", "-U", name)
}

// runProgram runs a program. If that fails, the error is its first line.
func runProgram(name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	output, err := cmd.CombinedOutput()
	if err == nil || len(output) == 0 {
		return err
	}
	line, _, _ := strings.Cut(string(output), "\n")
	// userdel has its PID in the names of files. Hosts report each new text, so one failure must keep its words.
	return errors.New(strings.ReplaceAll(line, "."+strconv.Itoa(cmd.Process.Pid), ""))
}
