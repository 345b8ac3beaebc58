package files

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"

	"vcn/api"
)

// nameBytesMax leaves room for a number within the 255 that file systems take.
const nameBytesMax = 240

var (
	unportable    = regexp.MustCompile(`[<>:"/\\|?*\pC\x{FFFD}]|[. ]$|^$`)
	windowsDevice = regexp.MustCompile(`(?i)^(con|conin\$|conout\$|prn|aux|nul|(com|lpt)[0-9¹²³]) *(\.|$)`)
)

// names gives the entries of an archive names that Windows and macOS take, and tell apart.
type names struct {
	folders map[string]string // from the frontend's path to the archive's, both with a final slash
	taken   map[string]int    // how often each folded path was asked for
}

func newNames() names {
	return names{map[string]string{}, map[string]int{folded(api.ArchiveReport): 1}}
}

func folded(name string) string { return strings.ToUpper(strings.ToLower(norm.NFD.String(name))) }

// add returns the path of an entry in the archive, and whether its last part differs. Only folders that
// were added before become part of it, so no path leads out of the archive.
func (n names) add(original string, isFolder bool) (name string, renamed bool) {
	parent, base := path.Split(original)
	safe := unportable.ReplaceAllString(base[:min(len(base), nameBytesMax)], "_")
	if windowsDevice.MatchString(safe) {
		safe = "_" + safe
	}
	wanted, ext := n.folders[parent]+safe, path.Ext(safe)
	for name = wanted; n.taken[folded(name)] > 0; {
		n.taken[folded(wanted)]++
		name = fmt.Sprintf("%s (%d)%s", strings.TrimSuffix(wanted, ext), n.taken[folded(wanted)], ext)
	}
	if n.taken[folded(name)] = 1; isFolder {
		n.folders[original+"/"] = name + "/"
	}
	return name, path.Base(name) != base
}
