package api

import "strings"

// FileSystem is how full one file system of a node is, by the node's own word. Room that only root
// may use counts neither as used nor as free.
type FileSystem struct {
	Node      string `json:"node"`
	Path      string `json:"path" doc:"where it is mounted. Workers do not list what the frontend shares with them"`
	UsedBytes int64  `json:"usedBytes"`
	FreeBytes int64  `json:"freeBytes"`
	Files     int64  `json:"files" doc:"inodes that are used"`
	FreeFiles int64  `json:"freeFiles" doc:"inodes that are free; with files 0 where the file system has no limit"`
}

// Percent returns how full the file system is: of its bytes or of its inodes, whichever is fuller.
func (f FileSystem) Percent() float64 {
	share := func(used, free int64) float64 { return 100 * float64(used) / max(float64(used)+float64(free), 1) }
	return rounded(max(share(f.UsedBytes, f.FreeBytes), share(f.Files, f.FreeFiles)))
}

// Fullest returns the fullest file system of each node that has told of any, by the node's name.
func (u Usage) Fullest() map[string]*FileSystem {
	out := map[string]*FileSystem{}
	for i, f := range u.FileSystems {
		if have := out[f.Node]; have == nil || f.Percent() > have.Percent() {
			out[f.Node] = &u.FileSystems[i]
		}
	}
	return out
}

// DiskWarning words one file system for [Node.DiskWarning]. Hosts of all releases use these words.
func DiskWarning(path string, full bool) string {
	if full {
		return "the disk at " + path + " is full"
	}
	return "the disk at " + path + " is nearly full"
}

// LacksRoomAt reports whether the node warns of the file system that is mounted at path.
func (n Node) LacksRoomAt(path string) bool {
	return strings.Contains(n.DiskWarning, DiskWarning(path, true)) || strings.Contains(n.DiskWarning, DiskWarning(path, false))
}
