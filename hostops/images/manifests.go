package images

import (
	"io/fs"
	"os"
	"sync"

	"vcn/rolls"
)

// manifests keeps manifests as long as their files stay the same. A host lists its images after each step of its work.
type manifests struct {
	mu     sync.Mutex
	byPath map[string]keptManifest
}

type keptManifest struct {
	file     fs.FileInfo
	manifest rolls.Manifest
}

// manifestsMax bounds the manifests that are kept, among which are those of removed images.
const manifestsMax = 256

// read returns a manifest. Its lists are shared, and must not be changed.
func (c *manifests) read(path string) (rolls.Manifest, error) {
	file, err := os.Stat(path)
	if err != nil {
		return rolls.Manifest{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if k, ok := c.byPath[path]; ok && os.SameFile(k.file, file) && k.file.ModTime().Equal(file.ModTime()) && k.file.Size() == file.Size() {
		return k.manifest, nil
	}
	k := keptManifest{file: file}
	if err := readJSON(path, &k.manifest); err != nil {
		return rolls.Manifest{}, err
	}
	if c.byPath == nil || len(c.byPath) >= manifestsMax {
		c.byPath = map[string]keptManifest{}
	}
	c.byPath[path] = k
	return k.manifest, nil
}
