package facts

import (
	"testing"
	"testing/fstest"
)

func TestSystemIsNamedAsItNamesItself(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"etc/os-release", "NAME=\"Debian GNU/Linux\"\nVERSION_ID=\"13\"\nVERSION_CODENAME=trixie\nID=debian\n", "debian-13"},
		{"etc/os-release", "VERSION_CODENAME=forky\nID=debian\n", "debian-forky"},
		{"etc/os-release", "VERSION_ID=\"24.04\"\nID=ubuntu\nID_LIKE=debian\n", "ubuntu-24.04"},
		{"usr/lib/os-release", "# a comment\nID='rocky'\nVERSION_ID='9.5'", "rocky-9.5"},
		{"etc/os-release", "ID=arch\n", "arch"},
		{"etc/issue", "Welcome\n", "unknown"},
	} {
		if got := System(fstest.MapFS{c.file: {Data: []byte(c.text)}}); got != c.want {
			t.Errorf("%s with %q is %s, want %s", c.file, c.text, got, c.want)
		}
	}
}
