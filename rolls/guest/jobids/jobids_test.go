package jobids

import (
	"encoding/binary"
	"fmt"
	"os"
	"testing"
	"time"

	"vcn/rolls/guest/node"
)

// frontend has volumes that are directories of the test.
type frontend struct {
	node.Node
	t *testing.T
}

func newVolume(t *testing.T) string {
	dir := t.TempDir()
	if err := os.Mkdir(dir+"/.vcn", 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

// boot returns a frontend with a new disk. If madeHomes is false, the homes were made before its boot.
func boot(t *testing.T, cluster, homes string, madeHomes bool) frontend {
	f := frontend{node.At(t.TempDir()), t}
	f.must(f.Write(clusterIDFile, cluster+"\n", 0))
	if madeHomes {
		f.must(f.Write("/proc/uptime", "600.00 1.00\n", 0))
	}
	f.attach(homes, "/home", "")
	return f
}

func (f frontend) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f frontend) attach(dir, path, mode string) {
	f.must(os.Symlink(dir, f.Path(path)))
	f.must(f.Write(volumeList, fmt.Sprintln("serial name", path, mode), os.O_APPEND))
}

// save saves the queue as the controller does.
func (f frontend) save(next uint32) {
	header, err := binary.Append(nil, binary.BigEndian, queueHeader{TagLength: 17, Tag: [17]byte([]byte("PROTOCOL_VERSION\x00")), Sequence: next})
	f.must(err)
	f.must(f.Write(queueFile, string(header), 0))
	f.must(os.Chtimes(f.Path(queueFile), time.Time{}, time.Now().Add(time.Second)))
}

func (f frontend) wantFirst(id int) {
	f.t.Helper()
	if got := f.Text(firstIDFile); got != fmt.Sprintf("FirstJobId=%d\n", id) {
		f.t.Errorf("%q, want the id %d", got, id)
	}
}

func (f frontend) wantStartAt(id int) {
	f.t.Helper()
	f.must(Start(f.Node))
	f.wantFirst(id)
}

func TestIDsGoOnInTheNextCluster(t *testing.T) {
	homes := newVolume(t)
	first := boot(t, "a", homes, true)
	first.wantStartAt(1)
	first.save(43)
	first.must(Stop(first.Node, true))
	boot(t, "b", homes, false).wantStartAt(43)
}

func TestIDsAreAboveAllThatACrashMayHaveLost(t *testing.T) {
	homes := newVolume(t)
	first := boot(t, "a", homes, true)
	first.wantStartAt(1)
	first.save(250_000)
	first.must(Follow(t.Context(), first.Node))
	first.must(Stop(first.Node, false))
	boot(t, "b", homes, false).wantStartAt(350_001)
}

func TestAControllerThatCannotStartUsesUpNoIDs(t *testing.T) {
	f := boot(t, "a", newVolume(t), true)
	for range 3 {
		f.wantStartAt(1)
		f.must(Stop(f.Node, false))
	}
}

func TestHomesOfAnEarlierReleaseGetIDsAboveAllOfTheirs(t *testing.T) {
	boot(t, "a", newVolume(t), false).wantStartAt(10_000_001)
}

func TestAVolumeThatComesLaterRaisesTheIDs(t *testing.T) {
	f := boot(t, "a", newVolume(t), true)
	f.must(f.Write("/usr/bin/scontrol", "#!/bin/sh\necho \"$1\" >>\"$0.calls\"\n", 0))
	f.must(os.Chmod(f.Path("/usr/bin/scontrol"), 0o755))
	f.wantStartAt(1)
	f.attach(newVolume(t), "/data", "")
	f.attach(newVolume(t), "/snapshot", "ro")
	f.must(f.Write("/data"+markFile, "500 other\n", 0))
	f.must(f.Write("/snapshot"+markFile, "900 other\n", 0))
	for range 2 {
		f.must(Follow(t.Context(), f.Node))
	}
	f.wantFirst(500)
	if calls := f.Text("/usr/bin/scontrol.calls"); calls != "reconfigure\n" {
		t.Errorf("calls of scontrol: %q", calls)
	}
}
