package treecopy

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// stateDir, in the directory of a run, says which files are as vcnctl has sent or fetched them. Only those are replaced
// by results. It has a file for each upload, and fetchedFile.
const (
	stateDir    = ".vcn"
	fetchedFile = "_fetched"
)

// stamp changes when a file is edited.
type stamp struct{ Size, Modified int64 }

func stampOf(info fs.FileInfo) stamp { return stamp{info.Size(), info.ModTime().UnixNano()} }

// stamps are by path.
type stamps map[string]stamp

func (s stamps) has(name string, info fs.FileInfo) bool {
	known, ok := s[name]
	return ok && known == stampOf(info)
}

func stampsPath(dir, file string) string {
	return filepath.Join(dir, stateDir, filepath.Base(file)+".json")
}

// readStamps returns none for a file that is missing or damaged, so that nothing is replaced.
func readStamps(dir, file string) stamps {
	var s stamps
	if text, err := os.ReadFile(stampsPath(dir, file)); err != nil || json.Unmarshal(text, &s) != nil || s == nil {
		return stamps{}
	}
	return s
}

func (s stamps) write(dir, file string) error {
	text, err := json.Marshal(s)
	if err := errors.Join(err, os.MkdirAll(filepath.Join(dir, stateDir), 0o777)); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, stateDir, ".gitignore"), []byte("*\n"), 0o666); err != nil {
		return err
	}
	return os.WriteFile(stampsPath(dir, file), text, 0o666)
}

func pendingPath(dir, upload string) string { return stampsPath(dir, upload) + ".pending" }

// RecordUpload notes in the directory what an upload has, and that it is pending.
func (p *Project) RecordUpload(upload string) error {
	if err := p.entries.write(p.Dir, upload); err != nil {
		return err
	}
	return os.WriteFile(pendingPath(p.Dir, upload), nil, 0o666)
}

// IsPending reports whether an upload is that of a directory, and is not known to be complete.
func IsPending(dir, upload string) bool {
	_, err := os.Stat(pendingPath(dir, upload))
	return err == nil
}

// CompleteUpload notes that an upload is pending no more.
func CompleteUpload(dir, upload string) {
	_ = os.Remove(pendingPath(dir, upload)) // else the frontend is asked again
}

// ForgetUpload undoes RecordUpload.
func ForgetUpload(dir, upload string) {
	CompleteUpload(dir, upload)
	_ = os.Remove(stampsPath(dir, upload)) // it does no harm
}
