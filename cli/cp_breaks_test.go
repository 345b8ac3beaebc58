//go:build programs

package cli

import (
	"crypto/sha256"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/daemon/httpapi/frontendtest"
)

func sumOf(t *testing.T, name string) string {
	file, err := os.Open(name)
	noError(t, err)
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	noError(t, err)
	return string(sum.Sum(nil))
}

// copyOverTwoBreaks copies a directory with a large file to new names, there and back, over a line that breaks twice each time.
func copyOverTwoBreaks(t *testing.T, size int64) {
	c, dir := newSSHCluster(t), t.TempDir()
	line := frontendtest.NewLine(t, c.sshd)
	_, port, _ := net.SplitHostPort(line.Address)
	noError(t, os.Mkdir(dir+"/data", 0o755))
	file, err := os.Create(dir + "/data/reads.bin")
	noError(t, err)
	_, err = io.CopyN(file, rand.NewChaCha8([32]byte{}), size)
	noError(t, err)
	noError(t, file.Close())
	for _, sides := range [][]string{{dir + "/data", "mine:" + dir + "/there"}, {"mine:" + dir + "/there", dir + "/back"}} {
		before, began := line.Carried.Load(), time.Now()
		line.BreakAfter(size/3, 2*size/3)
		_, stderr := c.run(t, 0, "cp", "-i", c.key, "-F", c.conf, "-P", port, "--via", "direct", sides[0], sides[1])
		carried := line.Carried.Load() - before
		if strings.Count(stderr, "the connection broke") != 2 || carried > size+size/2 {
			t.Errorf("cp %s has carried %d bytes for %d, and says:\n%s", sides, carried, size, stderr)
		}
		t.Logf("%d MiB in %.1f s; the line carried %d MiB", size>>20, time.Since(began).Seconds(), carried>>20)
	}
	want := sumOf(t, dir+"/data/reads.bin")
	for _, copy := range []string{"there", "back"} {
		if all, _ := filepath.Glob(dir + "/" + copy + "/*"); len(all) != 1 || sumOf(t, dir+"/"+copy+"/reads.bin") != want {
			t.Errorf("%s is no copy: it has %q", copy, all)
		}
	}
}

func TestACopyGoesOnByItselfAfterTwoBreaks(t *testing.T) { copyOverTwoBreaks(t, 24<<20) }
