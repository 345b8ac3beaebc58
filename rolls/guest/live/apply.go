package live

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"time"

	"vcn/rolls/guest/edits"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	stateDir = "/var/lib/vcn"
	// memoryDir can be written while the disk is full.
	memoryDir = "/run/vcn-live"
	// scratchDir exists during a run, for root alone.
	scratchDir = memoryDir + "/new"
	stagingDir = scratchDir + "/root"

	lockTimeout = time.Minute
	// editBytesMax bounds an edited file, which is held in memory.
	editBytesMax = 64 << 20
)

// StagingVariable names, for reload scripts, a directory with all files of the change. It is set only if some of
// them are not on the disk.
const StagingVariable = "VCN_LIVE"

// change is one run of Apply.
type change struct {
	node           node.Node
	digest         string
	files, scripts []entry
	diskDiffers    bool // some file is not as it was sent
	firstFailure   error
}

// Apply applies the tar that input has. It prints a guestapi.SavedFile for each edited file that it
// replaces, and returns the first failure.
func Apply(n node.Node, input io.Reader, digest string) error {
	archive, err := io.ReadAll(input)
	if err != nil {
		return fmt.Errorf("read the change: %w", err)
	}
	lock, err := Lock(n, lockTimeout)
	if err != nil {
		return err
	}
	defer lock.Close()
	entries, err := readArchive(n, archive, digest)
	if err != nil {
		return err
	}
	c := &change{node: n, digest: digest}
	for _, e := range entries {
		if strings.HasPrefix(e.path, "/"+guestapi.ReloadDir) {
			c.scripts = append(c.scripts, e)
		} else {
			c.files = append(c.files, e)
		}
	}
	c.noteFailure(memoryDir, c.restorePending())
	_ = os.Mkdir(n.Path(edits.RecordDir), 0o700) // if it is missing after this, each record fails
	for _, file := range c.files {
		asSent, err := c.updateFile(file)
		c.diskDiffers = c.diskDiffers || !asSent
		c.noteFailure(file.path, err)
	}
	c.noteFailure(memoryDir, c.runReloads())
	if c.firstFailure != nil {
		return c.firstFailure
	}
	c.clearPending()
	_ = n.Write(stateDir+"/live", digest+"\n", 0) // for people who look; hosts have their own record
	return nil
}

// Lock waits until no change is being applied, and holds up further ones.
func Lock(n node.Node, timeout time.Duration) (io.Closer, error) {
	lock, err := n.Lock(stateDir+"/lock", timeout)
	if err != nil && !errors.Is(err, node.ErrBusy) {
		return n.Lock(memoryDir+"/lock", timeout)
	}
	return lock, err
}

func (c *change) noteFailure(step string, err error) {
	if err != nil {
		err = fmt.Errorf("%s: %s", step, node.Reason(err))
		fmt.Fprintln(os.Stderr, err)
		c.firstFailure = cmp.Or(c.firstFailure, err)
	}
}

// updateFile brings a file up to date, and reports whether it now is as it was sent.
func (c *change) updateFile(file entry) (asSent bool, err error) {
	record := edits.RecordDir + file.path
	digests := edits.File{Written: strings.TrimSpace(c.node.Text(record)), New: edits.Digest(file.Content)}
	current, readErr := c.readCurrent(file.path)
	if current != nil {
		digests.Current = edits.Digest(current.Content)
	}
	action := digests.Decide()
	if action == edits.KeepEdit {
		return false, nil
	}
	if readErr != nil {
		return false, readErr
	}
	if action == edits.SaveAndReplace {
		if err := c.saveEdit(file.path, *current); err != nil {
			return false, err
		}
	}
	if action != edits.UpToDate {
		// The reload is noted first, so that no interruption loses it.
		if err := c.addPending(file.path); err != nil {
			return false, err
		}
		if err := c.node.ReplaceOrOverwrite(file.path, file.File); err != nil {
			return false, err
		}
		c.forgetFinishedReloads()
	}
	if digests.Written == digests.New {
		return true, nil
	}
	return true, c.node.Write(record, digests.New+"\n", 0)
}

// readCurrent returns the regular file at a path, or nil if there is none.
func (c *change) readCurrent(path string) (*node.File, error) {
	if info, err := os.Stat(c.node.Path(path)); err != nil || !info.Mode().IsRegular() {
		return nil, nil
	}
	f, err := os.OpenFile(c.node.Path(path), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	// The owner of a home can swap the path. A copy must have the mode of the file that was really read.
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > editBytesMax {
		return nil, errors.New("it was edited, and is too large for a copy: move it away")
	}
	file := node.FileLike(info, make([]byte, info.Size()))
	file.Mode, file.ModTime = info.Mode().Perm(), info.ModTime()
	_, err = io.ReadFull(f, file.Content)
	return &file, err
}

// saveEdit keeps a copy of an edited file, unless an earlier try has made one.
func (c *change) saveEdit(path string, edited node.File) error {
	for name := range edits.CopyNames(path) {
		if !c.node.Exists(name) {
			if err := c.node.Replace(name, edited); err != nil {
				return err
			}
		} else if earlier, _ := c.readCurrent(name); earlier == nil || string(earlier.Content) != string(edited.Content) {
			continue
		}
		fmt.Println(guestapi.SavedFile{Path: path, Copy: name})
		return nil
	}
	return edits.ErrTooManyCopies
}
