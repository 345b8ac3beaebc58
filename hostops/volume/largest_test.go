package volume

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLargestFileIsWhatTheFileSystemTakes(t *testing.T) {
	const limit = 60 << 40
	largest := newStore(t).LargestFile(limit)
	file, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(largest); err != nil {
		t.Error(err)
	}
	if largest < limit && file.Truncate(largest+1<<20) == nil {
		t.Errorf("the file system takes more than %d bytes", largest)
	}
}
