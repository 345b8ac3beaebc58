package treecopy

import (
	"archive/tar"
	"bytes"
	"io/fs"
)

// directoriesRequest makes the directories of an archive, or gives existing ones its modes. Without --same-permissions,
// tar leaves the setgid bit of a directory alone.
const directoriesRequest = "umask 0; " + extractCommand + " --no-same-permissions "

// makeDirectories makes the directories that the node lacks.
func (u *uploader) makeDirectories() error {
	var headers []tar.Header
	isMade := map[string]bool{}
	for _, e := range u.entries {
		if e.Typeflag != tar.TypeDir || u.existing[e.Name] != nil || isMade[e.Name] {
			continue
		}
		isMade[e.Name] = true
		mode := u.finalMode(e)
		if mode&ownerAccess != ownerAccess {
			u.Progress.noteRestricted(u.absolute(e.Name))
		}
		headers = append(headers, e.headerWith(mode|ownerAccess))
	}
	return u.sendDirectories(headers)
}

// stampDirectories gives directories their final modes and times, after their files have arrived. It does not touch a
// directory that existed before the copy, unless modes and times are to be kept.
func (u *uploader) stampDirectories() error {
	var headers []tar.Header
	for _, e := range u.entries {
		if e.Typeflag == tar.TypeDir && (u.Preserve || u.Progress.isRestricted(u.absolute(e.Name))) {
			headers = append(headers, e.headerWith(u.finalMode(e)))
		}
	}
	return u.sendDirectories(headers)
}

func (e *uploadEntry) headerWith(mode fs.FileMode) tar.Header {
	h := e.Header
	h.Mode = int64(mode)
	return h
}

func (u *uploader) sendDirectories(headers []tar.Header) error {
	if len(headers) == 0 {
		return nil
	}
	var archive bytes.Buffer
	out := tar.NewWriter(&archive)
	for _, h := range headers {
		if err := out.WriteHeader(&h); err != nil {
			return err
		}
	}
	if err := out.Close(); err != nil {
		return err
	}
	u.shell.startWith(u.inDir(directoriesRequest+u.timeOption()), archive.String())
	status, err := u.shell.finish(nil)
	u.failed = u.failed || status != 0
	return err
}
