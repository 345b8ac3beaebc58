package shellquote

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestAShellReadsTheTextsThatWereJoined(t *testing.T) {
	texts := []string{"", "two words", "it's", "$HOME", "`id`", "größe", `'\''`}
	for c := rune(1); c < 128; c++ {
		texts = append(texts, string(c), "a"+string(c)+"b")
	}
	sh := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\0' `+Join(texts...))
	sh.Dir = t.TempDir()
	out, err := sh.Output()
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); !slices.Equal(got, texts) {
		t.Errorf("the shell read %q, want %q", got, texts)
	}
}

func TestPlainWordsGetNoQuotes(t *testing.T) {
	const want = "vcnctl cp --project=lab 'my notes' alice@first:data/in.txt"
	if got := Join("vcnctl", "cp", "--project=lab", "my notes", "alice@first:data/in.txt"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
