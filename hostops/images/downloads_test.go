package images

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestDownloadsGoWhenNoImageHasThemAndNoBuildUsesThem(t *testing.T) {
	s := openStore(t)
	addImage(t, s, "recipe", 1)
	inImage := map[string]bool{"apt/archives/a_1_all.deb": true, "apt/archives/a_0_all.deb": false,
		"apt-trixie/archives/kernel_6_amd64.deb": false, "apt/archives/partial/b_1_all.deb": false}
	for name := range inImage {
		file := filepath.Join(s.cfg.CacheDir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		writeFile(t, file, "content")
	}
	for _, age := range []time.Duration{downloadLife - time.Hour, downloadLife + time.Hour} {
		if err := s.pruneDownloads(t.Context(), time.Now().Add(age)); err != nil {
			t.Fatal(err)
		}
		for name, needed := range inImage {
			_, err := os.Stat(filepath.Join(s.cfg.CacheDir, name))
			if stays := needed || age < downloadLife; stays != (err == nil) {
				t.Errorf("after %s, %s is to stay: %t; error: %v", age, name, stays, err)
			}
		}
	}
}
