package images

import (
	"errors"
	"strings"
	"testing"
)

func TestNothingIsBuiltWithoutBubblewrap(t *testing.T) {
	s, err := New(Config{Dir: t.TempDir(), CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", t.TempDir())
	b := &builder{store: s, progress: func(string) {}}
	if _, err = b.build(t.Context()); !errors.Is(err, ErrNoSandbox) {
		t.Fatalf("the build ends with %v", err)
	}
	if failure := explain(err); failure.Lasting || !strings.Contains(failure.Error(), "bwrap is not installed") {
		t.Errorf("the failure is %+v; another host must get the build", failure)
	}
	if err := s.CheckSandbox(); !errors.Is(err, ErrNoSandbox) {
		t.Errorf("the host registers with %v", err)
	}
}
