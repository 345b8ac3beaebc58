package shellquote

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestAShellReadsTheTextsThatWereQuoted(t *testing.T) {
	texts := []string{"", "two words", "it's", "$HOME", "`id`", "größe", `'\''`}
	for c := rune(1); c < 128; c++ {
		texts = append(texts, string(c), "a"+string(c)+"b")
	}
	script := `printf '%s\0'`
	for _, text := range texts {
		script += " " + Quote(text)
	}
	sh := exec.CommandContext(t.Context(), "sh", "-c", script)
	sh.Dir = t.TempDir()
	out, err := sh.Output()
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); !slices.Equal(got, texts) {
		t.Errorf("the shell read %q, want %q", got, texts)
	}
}

func TestQuotesHaveTheFormOfSeedsAndImages(t *testing.T) {
	for text, want := range map[string]string{"frontend": `'frontend'`, "it's": `'it'\''s'`, "a\nb": "'a\nb'"} {
		if got := Quote(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
