//go:build rooted

package owners

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"vcn/rolls/guest/node"
)

// disk is a volume in a real directory. Each person has a directory in it, named by their first account.
type disk struct {
	t        *testing.T
	dir      string
	frontend node.Node
	walks    int
	chowns   int // files whose owner has changed
	failAt   int // the walk that is interrupted, or 0
}

const filesEach = 3 // with the directory

func newDisk(t *testing.T) *disk {
	return &disk{t: t, dir: t.TempDir(), frontend: node.At(t.TempDir())}
}

func (d *disk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// seed gives the frontend its accounts and the absent ones, both as in "ann 2001, ben 2002".
func (d *disk) seed(present, absent string) {
	d.must(d.frontend.Write(node.AccountList, strings.ReplaceAll(present+", ", ", ", " user\n"), os.O_TRUNC))
	d.must(d.frontend.Write(absentFile, strings.ReplaceAll(absent, ", ", "\n"), os.O_TRUNC))
}

func (d *disk) convert() error {
	return (&volume{Node: node.At(d.dir), chown: d.chown}).convert(readCluster(d.frontend))
}

func (d *disk) boot(present, absent string) {
	d.t.Helper()
	d.seed(present, absent)
	d.must(d.convert())
}

// bootOldRoll runs the script of release 0.5.
func (d *disk) bootOldRoll(present string) {
	d.t.Helper()
	d.seed(present, "")
	cmd := exec.CommandContext(d.t.Context(), "sh", "../../released/home@1.3/volumes", "owners", d.dir)
	cmd.Env = append(os.Environ(), "VCN_ROOT="+d.frontend.Path("/"))
	if out, err := cmd.CombinedOutput(); err != nil {
		d.t.Fatalf("%v: %s", err, out)
	}
}

// chown counts. An interrupted walk changes only one file of each person.
func (d *disk) chown(dir string, to map[int]int) error {
	if d.walks++; d.walks == d.failAt {
		some, _ := filepath.Glob(dir + "/*/data")
		for _, file := range some {
			d.must(chownFile(file, to))
		}
		return syscall.EIO
	}
	before := d.owners()
	err := chownAll(dir, to)
	for file, uid := range d.owners() {
		if uid != before[file] {
			d.chowns++
		}
	}
	return err
}

func chownFile(file string, to map[int]int) error {
	info, err := os.Lstat(file)
	if err != nil {
		return err
	}
	if uid, changes := to[int(node.Stat(info).Uid)]; changes {
		return os.Lchown(file, uid, uid)
	}
	return nil
}

// work gives a person files. The link leads out of the volume.
func (d *disk) work(person string, uid int) {
	home := filepath.Join(d.dir, person)
	d.must(errors.Join(os.Mkdir(home, 0o700), os.WriteFile(home+"/data", nil, 0o600), os.Symlink(d.frontend.Path("/"), home+"/link")))
	d.must(errors.Join(os.Lchown(home, uid, uid), os.Lchown(home+"/data", uid, uid), os.Lchown(home+"/link", uid, uid)))
}

func (d *disk) owners() map[string]int {
	all := map[string]int{}
	d.must(filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, _ error) error {
		info, err := entry.Info()
		if err == nil && node.Stat(info).Uid != node.Stat(info).Gid {
			err = fmt.Errorf("the user and the group of %s differ", path)
		}
		if err == nil {
			all[strings.TrimPrefix(path, d.dir+"/")] = int(node.Stat(info).Uid)
		}
		return err
	}))
	return all
}

// wantOwner fails unless a uid owns all files of a person, and no others.
func (d *disk) wantOwner(person string, want int) {
	d.t.Helper()
	for file, uid := range d.owners() {
		if home, _, _ := strings.Cut(file, "/"); (home == person) != (uid == want) {
			d.t.Fatalf("%s belongs to %d, and %s has %d; the list is\n%s", file, uid, person, want, node.At(d.dir).Text(listFile))
		}
	}
}

func (d *disk) wantWork(walks, chowns int) {
	d.t.Helper()
	if d.walks != walks || d.chowns != chowns {
		d.t.Fatalf("%d walks have changed %d owners, want %d and %d", d.walks, d.chowns, walks, chowns)
	}
	d.walks, d.chowns = 0, 0
}

// oldDisk returns a volume on which ann, ben and cem have worked with release 0.5. Those of cem are parked.
func oldDisk(t *testing.T) *disk {
	d := newDisk(t)
	d.bootOldRoll("cem 2001")
	d.work("cem", 2001)
	d.bootOldRoll("ann 2001, ben 2002")
	d.work("ann", 2001)
	d.work("ben", 2002)
	return d
}

func TestAnotherListOfAccountsWalksNoFile(t *testing.T) {
	d := newDisk(t)
	d.boot("ann 2001, ben 2002", "")
	d.work("ann", 2001)
	d.work("ben", 2002)
	for _, present := range []string{"ben 2002", "cem 2003, ann 2001", "ann 2001, ben 2002"} {
		d.seed(present, "")
		d.must(CheckList(d.frontend, strings.NewReader(node.At(d.dir).Text(listFile))))
		d.must(errors.Join(CheckReadOnly(d.frontend, d.dir), d.convert()))
	}
	d.wantWork(0, 0)
	d.wantOwner("ann", 2001)
	d.wantOwner("ben", 2002)
}

func TestAnOldVolumeIsConvertedOnceForAllItsPeople(t *testing.T) {
	d := oldDisk(t)
	d.boot("ann 2002", "ben 2001, cem 2003")
	d.wantWork(2, (2+2+1)*filesEach)
	d.boot("ben 2001", "ann 2002, cem 2003")
	d.boot("cem 2003, dan 2004", "ann 2002, ben 2001")
	d.wantWork(0, 0)
	d.wantOwner("ann", 2002)
	d.wantOwner("ben", 2001)
	d.wantOwner("cem", 2003)
}

func TestAnOldVolumeWithTheRightUIDsIsLeftAlone(t *testing.T) {
	d := oldDisk(t)
	d.boot("ben 2002", "ann 2001, cem 2003")
	d.wantWork(0, 0)
	d.boot("cem 2003", "ann 2001, ben 2002")
	d.wantWork(1, filesEach)
	d.wantOwner("cem", 2003)
}

func TestANewNameKeepsItsFiles(t *testing.T) {
	d := oldDisk(t)
	d.boot("anna 2001", "ann 2001")
	d.boot("ben 2002", "")
	d.wantWork(0, 0)
	d.bootOldRoll("anna 2001") // it knows nothing of that
	d.work("anna", 2001)
	d.boot("anna 2001", "ann 2001")
	if owners := d.owners(); owners["ann/data"] != 2001 || owners["anna/data"] != 2001 {
		t.Errorf("the owners are %v", owners)
	}
	if text := node.At(d.dir).Text(listFile); strings.Count(text, " 2001\n") != 1 {
		t.Errorf("the old roll would confuse the lines of\n%s", text)
	}
}

func TestAStrangersFilesAreNotGivenWithTheirUID(t *testing.T) {
	d := oldDisk(t) // as if from another project, or a backup
	d.seed("dan 2001", "")
	if err := CheckReadOnly(d.frontend, d.dir); err == nil || !strings.Contains(err.Error(), "dan would own the files of ann") {
		t.Errorf("read-only: %v", err)
	}
	if err := CheckList(d.frontend, strings.NewReader(node.At(d.dir).Text(listFile))); !errors.Is(err, ErrUnconverted) {
		t.Errorf("its list: %v", err)
	}
	d.must(d.convert())
	d.wantOwner("dan", 2001)
	d.boot("ann 2007", "")
	d.wantOwner("ann", 2007)
}

func TestAnInterruptionOfTheOldRollIsMadeGood(t *testing.T) {
	d := oldDisk(t)
	d.must(chownFile(d.dir+"/ann/data", map[int]int{2001: firstParked + 1}))
	d.must(node.At(d.dir).Write(recordsDir+"/"+leftoverName, "", 0))
	d.boot("ann 2001", "")
	d.wantOwner("ann", 2001)
	d.boot("ann 2001", "")
	d.wantWork(1, 1)
}

// Clusters take turns: with either roll, with the project's uids or their own, and some do not finish.
func TestNobodyEverGetsAnothersFiles(t *testing.T) {
	people := []string{"ann", "ben", "cem"}
	for seed := range uint64(6) {
		d, rng := oldDisk(t), rand.New(rand.NewPCG(seed, 0))
		for range 12 {
			uids := []int{2, 0, 1}
			if rng.IntN(2) == 0 {
				uids = rng.Perm(len(people))
			}
			order, count := rng.Perm(len(people)), 1+rng.IntN(len(people))
			var accounts []string
			for _, p := range order {
				accounts = append(accounts, fmt.Sprint(people[p], " ", 2001+uids[p]))
			}
			present, absent := strings.Join(accounts[:count], ", "), strings.Join(accounts[count:count+rng.IntN(len(people)-count+1)], ", ")
			d.seed(present, absent)
			d.walks, d.failAt = 0, rng.IntN(4)
			if rng.IntN(4) == 0 {
				d.bootOldRoll(present)
			} else if err := d.convert(); errors.Is(err, syscall.EIO) {
				continue
			} else {
				d.must(err)
			}
			for _, p := range order[:count] {
				d.wantOwner(people[p], 2001+uids[p])
			}
		}
	}
}

func TestAConversionReachesPathsOfAnyLength(t *testing.T) {
	d := newDisk(t)
	root, err := os.OpenRoot(d.dir)
	d.must(err)
	defer root.Close()
	deep := strings.Repeat(strings.Repeat("d", 200)+"/", 30) + "file"
	d.must(errors.Join(root.MkdirAll(filepath.Dir(deep), 0o700), root.WriteFile(deep, nil, 0o600), root.Lchown(deep, 2001, 2002)))
	d.must(chownAll(d.dir, map[int]int{2002: 2005}))
	if info, err := root.Lstat(deep); err != nil || node.Stat(info).Uid != 2001 || node.Stat(info).Gid != 2005 {
		t.Errorf("%+v, %v", info, err)
	}
}

func TestADamagedListIsRefused(t *testing.T) {
	err := CheckList(node.At(t.TempDir()), strings.NewReader("ann 1000000000 2001\n\nben 2002\n"))
	if err == nil || !strings.Contains(err.Error(), `"ben 2002"`) {
		t.Error(err)
	}
}
