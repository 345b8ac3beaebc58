package facts

import (
	"cmp"
	"io/fs"
	"strings"
)

// System names the operating system of a root directory as its os-release(5) does: debian-13,
// ubuntu-24.04, or debian-forky before that release has a number. Without the file it is "unknown".
func System(root fs.FS) string {
	text, err := fs.ReadFile(root, "etc/os-release")
	if err != nil {
		text, _ = fs.ReadFile(root, "usr/lib/os-release")
	}
	values := map[string]string{}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[key] = strings.Trim(value, `"'`)
	}
	name := cmp.Or(values["ID"], "unknown")
	if version := cmp.Or(values["VERSION_ID"], values["VERSION_CODENAME"]); version != "" {
		name += "-" + version
	}
	return name
}
