package restic

import (
	"bytes"
	"errors"
	"os/exec"
	"testing"

	"vcn/hostops"
)

func TestErrorsThatResticWritesAsJSONAreGivenAsText(t *testing.T) {
	for said, want := range map[string]string{
		"Fatal: wrong password\n": "Fatal: wrong password",
		`{"message_type":"exit_error","code":10,"message":"Fatal: no repository\nIs there one?"}` + "\n":     "Fatal: no repository Is there one?",
		`{"message_type":"error","error":{"message":"no data read"},"during":"archival"}` + "\nFatal: ended": "no data read Fatal: ended",
		`{"message_type":"error","error":{"Op":"read"}}`:                                                     `{"message_type":"error","error":{"Op":"read"}}`,
	} {
		cmd := &process{Cmd: &exec.Cmd{Stderr: bytes.NewBufferString(said)}, command: "backup"}
		if got := explain(cmd, errors.New("exit status 1")).Error(); got != "restic backup: exit status 1: "+want {
			t.Errorf("%q is explained as %q", said, got)
		}
	}
}

func TestStackTracesStayOutOfErrors(t *testing.T) {
	for _, said := range []string{
		"no space left\ngithub.com/restic/restic/internal/backend/local.(*Local).Save\n\tgithub.com/restic/restic/internal/backend/local/local.go:150\nruntime.goexit\n\truntime/asm_amd64.s:1594\n",
		`{"message_type":"exit_error","message":"no space left\nmain.main\n\t/restic/cmd/restic/main.go:98"}`,
	} {
		cmd := &process{Cmd: &exec.Cmd{Stderr: bytes.NewBufferString(said)}, command: "backup"}
		if got := explain(cmd, errors.New("exit status 1")).Error(); got != "restic backup: exit status 1: no space left" {
			t.Errorf("%q is explained as %q", said, got)
		}
	}
}

func TestBackupsAreForgottenOnlyByID(t *testing.T) {
	for _, id := range []string{"", "a", "latest", "--keep-last=1"} {
		if err := (Repository{}).Forget(t.Context(), []string{id}); !errors.Is(err, hostops.ErrInvalid) {
			t.Errorf("Forget %q: %v", id, err)
		}
	}
}

func TestAnInterruptedResticGivesTheCauseOfItsRetriesOnce(t *testing.T) {
	const said = `Stat(<config/>) returned error, retrying after 662.930557ms: Stat: connection refused
Stat(<config/>) returned error, retrying after 1.856458727s: Stat: connection refused
signal interrupt received, cleaning up
Fatal: unable to open config file: context canceled`
	cmd := &process{Cmd: &exec.Cmd{Stderr: bytes.NewBufferString(said)}, command: "cat"}
	if got := explain(cmd, errNoAnswer).Error(); got != "restic cat: no answer in time: Stat: connection refused" {
		t.Errorf("it is explained as %q", got)
	}
}
