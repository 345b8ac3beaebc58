package libvirt

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

// The kernel frees surplus huge pages with their process. But it takes them when QEMU maps its memory, before QEMU has
// named a NUMA node. So the pool grows on the right nodes for a start. Then it shrinks, which makes the used pages surplus.

const (
	hugePageKiB = 2048
	hugePool    = "hugepages/hugepages-2048kB"
	// poolNote has the pool's own size during a start, in case vcnd dies. The hosts of a demo share one kernel, and lock it.
	poolNote = "/run/vcn-hugepages"
)

var hugetlbfsMount = regexp.MustCompile(` hugetlbfs \S*pagesize=2M`)

func hasHugetlbfs() bool {
	mounts, _ := os.ReadFile("/proc/mounts") // without it libvirt finds none either
	return hugetlbfsMount.Match(mounts)
}

// CheckHugePages returns an error if dedicated machines cannot get their memory on this host.
func CheckHugePages() error {
	if _, err := os.Stat("/sys/kernel/mm/" + hugePool); err != nil {
		return fmt.Errorf("the kernel has no huge pages of 2 MiB: %w", err)
	}
	if _, err := os.Stat("/sys/kernel/security/apparmor/profiles"); err == nil && !hasHugetlbfs() {
		return errors.New("under AppArmor, QEMU needs a hugetlbfs with pagesize=2M: mount one, and restart libvirtd and vcnd")
	}
	return nil
}

// pagePool is the directory of the huge pages of the host, or of one NUMA node.
type pagePool string

// count returns all pages of the pool, and those that are "free" or "surplus".
func (p pagePool) count(kind string) (all, some int, err error) {
	read := func(name string) int {
		text, err1 := os.ReadFile(filepath.Join(string(p), name+"_hugepages"))
		n, err2 := strconv.Atoi(strings.TrimSpace(string(text)))
		err = cmp.Or(err, err1, err2)
		return n
	}
	all, some = read("nr"), read(kind)
	return all, some, err
}

func (p pagePool) set(name string, pages int) error {
	return os.WriteFile(filepath.Join(string(p), name+"_hugepages"), []byte(strconv.Itoa(pages)), 0)
}

// grow makes that many pages free, as far as there is memory. It repeats, because a signal ends the kernel's work without an error.
func (p pagePool) grow(pages int) (missing int, err error) {
	for before := -1; ; {
		all, free, err := p.count("free")
		if err != nil || free >= pages || free <= before {
			return max(pages-free, 0), err
		}
		if err := p.set("nr", all+pages-free); err != nil {
			return 0, err
		}
		before = free
	}
}

// provideHugePages has pages ready on NUMA nodes until release, which the caller calls also after an error.
func (d *Driver) provideHugePages(byCell map[int]int) (release func() error, err error) {
	const anyNumber = 1 << 30
	release = func() error { return nil }
	host := pagePool(filepath.Join(d.sys, "kernel/mm", hugePool))
	cells, _ := filepath.Glob(filepath.Join(d.sys, "devices/system/node/node*", hugePool))
	if err := host.set("nr_overcommit", anyNumber); err != nil || len(cells) < 2 {
		return release, err
	}
	note, err := os.OpenFile(poolNote, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return release, err
	}
	locked := syscall.Flock(int(note.Fd()), syscall.LOCK_EX)
	all, surplus, counted := host.count("surplus")
	own := all - surplus
	if _, err = fmt.Fscan(note, &own); errors.Is(err, io.EOF) && counted == nil {
		_, err = fmt.Fprintln(note, own)
	}
	if err := errors.Join(locked, counted, err); err != nil {
		return note.Close, err
	}
	release = func() error { return errors.Join(host.set("nr", own), note.Truncate(0), note.Close()) }
	// Linux 6.1 adds the surplus of other nodes to the size that a node is given, so there must be none.
	if err := host.set("nr", all); err != nil {
		return release, err
	}
	for cell, pages := range byCell {
		missing, err := pagePool(filepath.Join(d.sys, "devices/system/node/node"+strconv.Itoa(cell), hugePool)).grow(pages)
		if err != nil || missing > 0 {
			d.log.Warn("a NUMA node lacks huge pages, so a dedicated worker gets distant memory", "numaNode", cell, "pages", missing, "err", err)
		}
	}
	return release, nil
}

// shrinkPool ends what a vcnd has left that died during a start.
func (d *Driver) shrinkPool() error {
	if note, err := os.Stat(poolNote); err != nil || note.Size() == 0 {
		return nil
	}
	release, err := d.provideHugePages(nil)
	return errors.Join(err, release())
}
