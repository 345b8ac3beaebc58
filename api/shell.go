package api

import (
	"cmp"
	"path"
	"strings"
	"time"
)

// AccountPath returns the path of an account's routes: /shell, /files and /files/content are below it.
// Its arguments must be escaped.
func AccountPath(reservation, account string) string {
	return PathReservations + "/" + reservation + "/accounts/" + account
}

// WindowSize is the size of a shell's terminal. A client sends it as a text message when it has changed.
type WindowSize struct {
	Columns int `json:"columns" minimum:"1" maximum:"1000"`
	Rows    int `json:"rows" minimum:"1" maximum:"1000"`
}

// WindowSizeMax bounds the columns and the rows of a terminal.
const WindowSizeMax = 1000

// Folder is a directory on a frontend. Its names are a stranger's text: they may have control characters.
type Folder struct {
	Path  string      `json:"path" doc:"absolute, without symbolic links"`
	Items []FileEntry `json:"items" doc:"folders first, then by name"`
	More  bool        `json:"more,omitempty" doc:"the folder has too many entries, and items has only some of them"`
}

// FolderItemsMax bounds the items of a Folder.
const FolderItemsMax = 50000

// FileKind says what an entry of a folder is.
type FileKind string

// Kinds of entries.
const (
	FileRegular FileKind = "file"
	FileFolder  FileKind = "folder"
	FileOther   FileKind = "other" // a device, a socket, a pipe, or a link that was not followed
)

// FileEntry is one entry of a folder.
type FileEntry struct {
	Name      string    `json:"name"`
	RawName   []byte    `json:"rawName,omitempty" doc:"the bytes of a name that is no UTF-8"`
	Kind      FileKind  `json:"kind" enum:"file,folder,other"`
	Link      bool      `json:"link,omitempty" doc:"it is a symbolic link, and the other fields are of its target"`
	SizeBytes int64     `json:"sizeBytes"`
	Modified  time.Time `json:"modified"`
}

// ExactName returns the name as paths need it.
func (f FileEntry) ExactName() string {
	if f.RawName != nil {
		return string(f.RawName)
	}
	return f.Name
}

const (
	// MaterialFolder lies beside the homes, and has what teachers hand out. No account has a capital in its name.
	MaterialFolder = "Material"
	// MaterialPath leads there from a home.
	MaterialPath = "../" + MaterialFolder
	// ArchiveReport is the entry of a zip file that names what is left out or renamed, a line each.
	ArchiveReport = "vcn-report.txt"
)

// ArchiveName returns the name of a folder's zip file. fallback stands for a folder without a name.
func ArchiveName(folder, fallback string) string {
	return cmp.Or(strings.Trim(path.Base(folder), "./"), fallback) + ".zip"
}
