package machine

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestResolversOfTheHostAreThoseThatNodesCanAsk(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	stub := file("stub", "# systemd-resolved\nnameserver 127.0.0.53\noptions edns0\n")
	real := file("real", "search example.org\nnameserver 192.0.2.1\nnameserver 192.0.2.1\nnameserver 2001:db8::1\nnameserver fe80::1%eth0\nnameserver\nnameserver nonsense\n")
	for _, c := range []struct {
		name  string
		files []string
		want  []string
	}{
		{"a stub before the real ones", []string{stub, real}, []string{"192.0.2.1", "2001:db8::1"}},
		{"no file", []string{filepath.Join(dir, "none"), real}, []string{"192.0.2.1", "2001:db8::1"}},
		{"a stub alone", []string{stub}, nil},
	} {
		if got := hostResolvers(c.files); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
