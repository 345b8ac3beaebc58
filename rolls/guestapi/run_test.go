package guestapi

import (
	"strings"
	"testing"
)

func TestStatusOfARunIsBounded(t *testing.T) {
	for _, text := range []string{"", "{}", `{"State":"timed out"}`} {
		if s, ok := ParseRunStatus(text); ok {
			t.Errorf("%q is read as %+v", text, s)
		}
	}
	long := strings.Repeat("ä", 5000)
	s, _ := ParseRunStatus(`{"State":"failed","Message":"a\n` + long + `","Log":"` + long + `\u001bend\n"}`)
	if s.ExitCode != 1 || len(s.Message) > RunMessageMax || !strings.HasPrefix(s.Message, "a ä") {
		t.Errorf("exit code %d, message %q", s.ExitCode, s.Message)
	}
	if len(s.Log) > RunLogMax || !strings.HasSuffix(s.Log, "äend\n") {
		t.Errorf("the log is %q", s.Log)
	}
}
