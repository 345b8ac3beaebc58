package treecopy

import (
	"bytes"
	"crypto/rand"
	"encoding/gob"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// stateDir, in the directory of a run, says which files are as vcnctl has sent or fetched them. Only those are replaced
// by results. Its files are written by gob, which keeps names that are not UTF-8. Release 0.5 wrote JSON.
const stateDir = ".vcn"

// Names in stateDir.
const (
	ledgerFile    = "ledger"
	oldLedgerFile = "_fetched.json"
	lockFile      = "lock"
	// resultsDir has a directory for each run, with those of its results that are not in their place. A second directory
	// has the inputs that the run has replaced. vcnctl deletes nothing in resultsDir.
	resultsDir = "results"
	// stagingSuffix names a directory with results that have no place yet.
	stagingSuffix = ".incoming"
)

// Suffixes of the files of an upload in stateDir.
const (
	sentSuffix    = ".sent"
	oldSentSuffix = ".json"
	pendingSuffix = ".json.pending" // an empty file, until the upload is complete
	copiesSuffix  = ".copies"       // see RecordUpload
	expirySuffix  = ".expires"
)

// stamp describes an entry of the directory.
type stamp struct {
	Size, Modified int64
	Mode           fs.FileMode
	Link           string // its target on the node
}

func stampOf(info fs.FileInfo) stamp {
	return stamp{Size: info.Size(), Modified: info.ModTime().UnixNano(), Mode: info.Mode()}
}

// sameVersion reports whether no edit lies between two stamps. Like git, it goes by size and time.
func (s stamp) sameVersion(other stamp) bool {
	return s.Size == other.Size && s.Modified == other.Modified
}

// stamps are by path.
type stamps map[string]stamp

func (s stamps) has(name string, info fs.FileInfo) bool {
	known, ok := s[name]
	return ok && known.sameVersion(stampOf(info))
}

// countFiles returns the number of regular files, and the sum of their sizes.
func (s stamps) countFiles() (files int, bytes int64) {
	for _, e := range s {
		if e.Mode.IsRegular() {
			files, bytes = files+1, bytes+e.Size
		}
	}
	return files, bytes
}

// uploadRecord is the directory as it was when a run was booked.
type uploadRecord struct {
	Taken   time.Time
	Entries stamps
	Copies  map[string]int64 // where files begin in the file with copiesSuffix
	Foreign []string         // the files that the node had besides
}

// ledger says which run has brought each file.
type ledger map[string]arrival

type arrival struct {
	Stamp stamp
	Run   string // its directory in resultsDir
	Time  int64
}

func statePath(dir, file string) string { return filepath.Join(dir, stateDir, filepath.Base(file)) }

func makeStateDir(dir string) error {
	if err := os.MkdirAll(filepath.Join(dir, stateDir), 0o777); err != nil {
		return err
	}
	if _, err := os.Stat(statePath(dir, ".gitignore")); err == nil {
		return nil
	}
	return os.WriteFile(statePath(dir, ".gitignore"), []byte("*\n"), 0o666)
}

// readState reports false for a file that is missing or damaged. Without it, nothing is replaced.
func readState[T uploadRecord | ledger](dir, file string) (value T, ok bool) {
	text, err := os.ReadFile(statePath(dir, file))
	if err != nil || gob.NewDecoder(bytes.NewReader(text)).Decode(&value) != nil {
		return *new(T), false
	}
	return value, true
}

func writeState[T uploadRecord | ledger](dir, file string, value T) error {
	var text bytes.Buffer
	if err := gob.NewEncoder(&text).Encode(value); err != nil {
		return err
	}
	part := statePath(dir, "part-"+rand.Text())
	defer os.Remove(part)
	if err := os.WriteFile(part, text.Bytes(), 0o666); err != nil {
		return err
	}
	return os.Rename(part, statePath(dir, file))
}

func readOldStamps(dir, file string) (s stamps) {
	if text, err := os.ReadFile(statePath(dir, file)); err != nil || json.Unmarshal(text, &s) != nil {
		return nil
	}
	return s
}

// readUploadRecord returns a record without entries if the upload is not that of this directory.
func readUploadRecord(dir, upload string) uploadRecord {
	record, ok := readState[uploadRecord](dir, upload+sentSuffix)
	if !ok {
		record.Entries = readOldStamps(dir, upload+oldSentSuffix)
	}
	return record
}

func readLedger(dir string) ledger {
	if l, ok := readState[ledger](dir, ledgerFile); ok && l != nil {
		return l
	}
	l := ledger{}
	for name, s := range readOldStamps(dir, oldLedgerFile) {
		l[name] = arrival{Stamp: s, Run: "earlier"}
	}
	return l
}

// HasUpload reports whether an upload is that of a directory.
func HasUpload(dir, upload string) bool {
	_, err := os.Stat(statePath(dir, upload+sentSuffix))
	_, oldErr := os.Stat(statePath(dir, upload+oldSentSuffix))
	return err == nil || oldErr == nil
}

// IsPending reports whether an upload is that of a directory, and is not known to be complete.
func IsPending(dir, upload string) bool {
	_, err := os.Stat(statePath(dir, upload+pendingSuffix))
	return err == nil
}

// CompleteUpload notes that an upload is pending no more.
func CompleteUpload(dir, upload string) {
	_ = os.Remove(statePath(dir, upload+pendingSuffix)) // else the frontend is asked again
	_ = os.Remove(statePath(dir, upload+copiesSuffix))
}

// ForgetUpload undoes RecordUpload. A file that stays does no harm.
func ForgetUpload(dir, upload string) {
	CompleteUpload(dir, upload)
	for _, suffix := range []string{sentSuffix, oldSentSuffix, expirySuffix} {
		_ = os.Remove(statePath(dir, upload+suffix))
	}
	if entries, _ := os.ReadDir(filepath.Join(dir, stateDir)); len(entries) == 1 {
		_ = errors.Join(os.Remove(statePath(dir, ".gitignore")), os.Remove(filepath.Join(dir, stateDir)))
	}
}

// RecordExpiry notes when the volume that was made for an upload expires.
func RecordExpiry(dir, upload string, expires time.Time) error {
	if err := makeStateDir(dir); err != nil {
		return err
	}
	return os.WriteFile(statePath(dir, upload+expirySuffix), []byte(expires.Format(time.RFC3339)), 0o666)
}

// RecordedExpiry returns the time of RecordExpiry, or the zero time.
func RecordedExpiry(dir, upload string) time.Time {
	text, _ := os.ReadFile(statePath(dir, upload+expirySuffix))
	expires, _ := time.Parse(time.RFC3339, string(text))
	return expires
}
