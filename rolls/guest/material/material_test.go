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
