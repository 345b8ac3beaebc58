package files

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"vcn/api"
)

const (
	listBytesMax   = 8 << 20 // an entry takes some 100 bytes, and its name twice
	deleteBytesMax = 32 << 20
	// Beside a folder's own entries come its path, "." and "..".
	listEntriesMax   = api.FolderItemsMax + 3
	deleteEntriesMax = deleteBytesMax / 96 // OpenSSH's are no smaller
	linksMax         = 200                 // that a list follows: each costs a request
	depthMax         = 100
)

// List returns the entries of a folder.
func (s *Session) List(name string) (api.Folder, error) {
	s.line.allow(listBytesMax, listEntriesMax)
	info, err := s.client.Stat(name)
	if err != nil {
		return api.Folder{}, plain(err)
	}
	if !info.IsDir() {
		return api.Folder{}, ErrNoFolder
	}
	folder := api.Folder{Items: []api.FileEntry{}}
	if folder.Path, err = s.client.RealPath(name); err != nil {
		return api.Folder{}, plain(err)
	}
	infos, err := s.client.ReadDir(name)
	if folder.More = s.line.isSpent() || len(infos) > api.FolderItemsMax; err != nil && !folder.More {
		return api.Folder{}, plain(err)
	}
	links := 0
	for _, info := range infos[:min(len(infos), api.FolderItemsMax)] {
		entry := api.FileEntry{Name: info.Name(), Kind: api.FileOther, Link: info.Mode()&fs.ModeSymlink != 0}
		if entry.Link && links < linksMax {
			links++
			if target, err := s.client.Stat(path.Join(name, entry.Name)); err == nil {
				info = target
			}
		}
		if entry.Modified = info.ModTime().UTC(); info.IsDir() {
			entry.Kind = api.FileFolder
		} else if info.Mode().IsRegular() {
			entry.Kind, entry.SizeBytes = api.FileRegular, max(0, info.Size())
		}
		if !utf8.ValidString(entry.Name) {
			entry.Name, entry.RawName = strings.ToValidUTF8(entry.Name, "\uFFFD"), []byte(entry.Name)
		}
		folder.Items = append(folder.Items, entry)
	}
	slices.SortFunc(folder.Items, func(a, b api.FileEntry) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), strings.Compare(a.Name, b.Name))
	})
	return folder, nil
}

func rank(f api.FileEntry) int {
	if f.Kind == api.FileFolder {
		return 0
	}
	return 1
}

// MakeFolder makes one folder.
func (s *Session) MakeFolder(name string) error {
	if _, err := s.client.Lstat(name); err == nil {
		return fs.ErrExist
	}
	return s.orFull(plain(s.client.Mkdir(name)), name)
}

// Delete deletes a file, a link or a folder. A folder has to be empty, unless recursive is set.
func (s *Session) Delete(name string, recursive bool) error {
	s.line.allow(deleteBytesMax, deleteEntriesMax)
	info, err := s.client.Lstat(name)
	if err != nil {
		return plain(err)
	}
	if recursive {
		return s.deleteTree(name, info, depthMax)
	}
	if err = s.deleteOne(name, info); errors.Is(err, ErrFailed) && info.IsDir() {
		return ErrNotEmpty
	}
	return err
}

func (s *Session) deleteOne(name string, info fs.FileInfo) error {
	if info.IsDir() {
		return plain(s.client.RemoveDirectory(name))
	}
	return plain(s.client.Remove(name))
}

// deleteTree follows no link: info is of the name itself.
func (s *Session) deleteTree(name string, info fs.FileInfo, depth int) error {
	if info.IsDir() && depth > 0 {
		entries, err := s.client.ReadDir(name)
		if err != nil {
			return plain(err)
		}
		for _, entry := range entries {
			if err := s.deleteTree(path.Join(name, entry.Name()), entry, depth-1); err != nil {
				return err
			}
		}
	}
	return s.deleteOne(name, info)
}

// CheckMove returns an error unless from exists and to does not.
func (s *Session) CheckMove(from, to string) error {
	if _, err := s.client.Lstat(from); err != nil {
		return plain(err)
	}
	return s.CheckFree(to)
}

// CheckFree returns an error if a path exists, or if its folder does not.
func (s *Session) CheckFree(to string) error {
	if _, err := s.client.Lstat(to); err == nil {
		return fs.ErrExist
	}
	if info, err := s.client.Stat(path.Dir(to)); err != nil || !info.IsDir() {
		return ErrNoFolder
	}
	return nil
}

// Rename renames or moves a file, a link or a folder. OpenSSH's server replaces nothing.
func (s *Session) Rename(from, to string) error { return plain(s.client.Rename(from, to)) }
