package material

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"testing"

	"vcn/rolls/guest/node"
)

const copies = "/home/lena/Material/"

type course struct {
	*testing.T
	node.Node
}

func newCourse(t *testing.T) course {
	c := course{t, node.At(t.TempDir())}
	c.write(node.AccountList, "ada 2001 admin\nlena 2002 user\n")
	for _, home := range []string{"/home/ada", "/home/lena"} {
		c.must(os.MkdirAll(c.Path(home), 0o700))
		c.must(os.Symlink("../Material", c.Path(home+"/Material")))
	}
	return c
}

func (c course) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c course) write(name, text string) {
	c.must(c.Write(name, text, os.O_TRUNC))
}

// gives does a round, and checks all of the student's files. A link has its target as its text.
func (c course) gives(want map[string]string) {
	c.Helper()
	c.must(HandOut(c.Node, func(string) error { return nil }))
	got := map[string]string{}
	c.must(fs.WalkDir(os.DirFS(c.Path(copies)), ".", func(name string, entry fs.DirEntry, err error) error {
		if target, err := os.Readlink(c.Path(copies + name)); err == nil {
			got[name] = target
		} else if !entry.IsDir() && name != recordsFile {
			got[name] = c.Text(copies + name)
		}
		return err
	}))
	if !maps.Equal(got, want) {
		c.Errorf("the student has %q, want %q", got, want)
	}
}

func TestAnEditedCopyIsNeitherReplacedNorRemoved(t *testing.T) {
	c := newCourse(t)
	c.write(Dir+"/w/a.txt", "1")
	c.write(Dir+"/w/b.txt", "1")
	c.gives(map[string]string{"w/a.txt": "1", "w/b.txt": "1"})
	c.write(copies+"w/a.txt", "mine")
	for _, text := range []string{"22", "333"} {
		c.write(Dir+"/w/a.txt", text)
		c.write(Dir+"/w/b.txt", text)
		c.gives(map[string]string{"w/a.txt": "mine", "w/a (new).txt": text, "w/b.txt": text})
	}
	c.write(copies+recordsFile, "damaged")
	c.gives(map[string]string{"w/a.txt": "mine", "w/a (new).txt": "333", "w/b.txt": "333"})
	c.must(os.RemoveAll(c.Path(Dir + "/w")))
	c.gives(map[string]string{"w/a.txt": "mine"})
	if target, err := os.Readlink(c.Path("/home/ada/Material")); target != "../Material" {
		t.Errorf("the teacher's link leads to %q, %v", target, err)
	}
}

func TestADeletedCopyReturnsOnlyWithTheWholeFolder(t *testing.T) {
	c := newCourse(t)
	c.write(Dir+"/a", "1")
	c.gives(map[string]string{"a": "1"})
	c.must(os.Remove(c.Path(copies + "a")))
	c.gives(nil)
	c.must(os.RemoveAll(c.Path(copies)))
	c.gives(map[string]string{"a": "1"})
}

func TestDataSetsAreLinkedAndPrivateFilesLeftOut(t *testing.T) {
	c := newCourse(t)
	for _, name := range []string{"large", "solution", "images/0", ".ipynb_checkpoints/a"} {
		c.write(Dir+"/"+name, "1")
	}
	c.must(os.Truncate(c.Path(Dir+"/large"), copiedBytesMax))
	c.must(os.Chmod(c.Path(Dir+"/solution"), 0o640))
	c.gives(map[string]string{"large": Dir + "/large", "images/0": "1"})
	for i := range copiedEntriesMax {
		c.write(fmt.Sprint(Dir, "/images/", i+1), "")
	}
	c.gives(map[string]string{"large": Dir + "/large", "images": Dir + "/images"})
}

// fill gives the originals a folder of empty files.
func (c course) fill(folder string, files int) {
	for i := range files {
		c.write(fmt.Sprint(Dir, "/", folder, "/", i), "")
	}
}

// handOut does a round, and returns how many inodes the student's folder has.
func (c course) handOut() (inodes int) {
	c.Helper()
	c.must(HandOut(c.Node, func(string) error { return nil }))
	c.must(fs.WalkDir(os.DirFS(c.Path(copies)), ".", func(_ string, _ fs.DirEntry, err error) error {
		inodes++
		return err
	}))
	return inodes
}

func (c course) wantLink(name, target string) {
	c.Helper()
	if got, err := os.Readlink(c.Path(copies + name)); got != target {
		c.Errorf("%s leads to %q, want %s: %v", name, got, target, err)
	}
}

func TestFoldersBeyondTheTotalAreLinkedAndCopiesStay_Slow(t *testing.T) {
	c := newCourse(t)
	for week := range 8 {
		c.fill(fmt.Sprint("week", week), 400)
	}
	c.must(os.Mkdir(c.Path(Dir+"/empty"), 0o755))
	first := c.handOut()
	if again := c.handOut(); first < 1600 || first > 2010 || again != first {
		t.Errorf("the student has %d inodes, and %d after another round", first, again)
	}
	c.wantLink("week7", Dir+"/week7")

	c.fill("appendix", 400) // it comes first by its name
	c.write(Dir+"/week0/0", "corrected")
	c.write(Dir+"/week0/late", "1")
	if now := c.handOut(); now != first+2 {
		t.Errorf("the student has %d inodes, want the %d from before, a link and a file", now, first)
	}
	c.wantLink("appendix", Dir+"/appendix")
	if info, err := os.Lstat(c.Path(copies + "week0")); err != nil || !info.IsDir() || c.Text(copies+"week0/0") != "corrected" {
		t.Errorf("week0 is no copy that follows its original: %v", err)
	}
}

func TestOneLinkStandsForTheFilesThatAFolderGetsBeyondTheTotal(t *testing.T) {
	c := newCourse(t)
	c.write(Dir+"/a", "1")
	c.gives(map[string]string{"a": "1"})
	c.fill(".", 2001)
	for range 2 {
		c.gives(map[string]string{"a": "1", "All files": Dir})
	}
	for i := range 2000 {
		c.must(os.Remove(c.Path(fmt.Sprint(Dir, "/", i))))
	}
	c.gives(map[string]string{"a": "1", "2000": ""})
}
