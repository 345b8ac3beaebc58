package facts

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Core is one core of the host's processors.
type Core struct {
	Cell    int   // its NUMA node
	Cache   int   // the first thread that shares its L3 cache; 0 if the kernel knows none
	Threads []int // the kernel's numbers
}

// Cores returns the cores that are online, by their first threads. sys stands in for /sys, if it is not empty.
func Cores(sys string) ([]Core, error) {
	root := filepath.Join(cmp.Or(sys, "/sys"), "devices/system/cpu")
	online, err := readSet(filepath.Join(root, "online"))
	if err != nil {
		return nil, err
	}
	var cores []Core
	for _, cpu := range online {
		dir := filepath.Join(root, "cpu"+strconv.Itoa(cpu))
		threads, err := readSet(filepath.Join(dir, "topology/thread_siblings_list"))
		if err != nil {
			return nil, err
		}
		if len(threads) == 0 || threads[0] != cpu {
			continue
		}
		core := Core{Threads: threads}
		if cells, _ := filepath.Glob(filepath.Join(dir, "node[0-9]*")); len(cells) > 0 { // none without NUMA in the kernel
			core.Cell, _ = strconv.Atoi(strings.TrimPrefix(filepath.Base(cells[0]), "node"))
		}
		if sharers, _ := readSet(filepath.Join(dir, "cache/index3/shared_cpu_list")); len(sharers) > 0 {
			core.Cache = sharers[0]
		}
		cores = append(cores, core)
	}
	return cores, nil
}

// CellMemory returns the bytes of each NUMA node that has cores. It is empty if the kernel knows no NUMA.
func CellMemory(sys string, cores []Core) (map[int]int64, error) {
	memory := map[int]int64{}
	for _, c := range cores {
		if _, known := memory[c.Cell]; known {
			continue
		}
		bytes, err := memoryBytes(filepath.Join(cmp.Or(sys, "/sys"), "devices/system/node/node"+strconv.Itoa(c.Cell), "meminfo"))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		memory[c.Cell] = bytes
	}
	return memory, nil
}

// KeepsTimeByTSC reports whether the kernel trusts the processors' time stamp counters.
func KeepsTimeByTSC(sys string) bool {
	source, _ := os.ReadFile(filepath.Join(cmp.Or(sys, "/sys"), "devices/system/clocksource/clocksource0/current_clocksource"))
	return strings.TrimSpace(string(source)) == "tsc"
}

// Arrangement returns the threads that dedicated nodes can have in all, those of one core, and those of the
// largest NUMA node. Where cores differ, only those with most threads count.
func Arrangement(cores []Core) (all, ofCore, ofCell int) {
	cells := map[int]int{}
	for _, c := range cores {
		ofCore = max(ofCore, len(c.Threads))
	}
	for _, c := range cores {
		if len(c.Threads) == ofCore {
			cells[c.Cell] += ofCore
			all, ofCell = all+ofCore, max(ofCell, cells[c.Cell])
		}
	}
	return all, ofCore, ofCell
}

func readSet(path string) ([]int, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the processors' topology: %w", err)
	}
	return ParseSet(string(b))
}

// ParseSet reads a list such as 0-3,8, as the kernel and libvirt write it.
func ParseSet(text string) (out []int, err error) {
	for part := range strings.FieldsFuncSeq(strings.TrimSpace(text), func(r rune) bool { return r == ',' }) {
		from, to, _ := strings.Cut(part, "-")
		first, err1 := strconv.Atoi(from)
		last, err2 := strconv.Atoi(cmp.Or(to, from))
		if err1 != nil || err2 != nil || last > 1<<16 {
			return nil, fmt.Errorf("read processors %q: want a list such as 0-3,8", text)
		}
		for n := first; n <= last; n++ {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return out, nil
}
