package limits

import (
	"os"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
)

// cgroup is the slice of an account, or the parent of all slices.
type cgroup struct {
	node    node.Node
	dir     string
	account string
}

func (c cgroup) text(file string) string { return c.node.Text(c.dir + "/" + file) }

// set writes a number to a control file. The cgroup may be gone, or the kernel may lack the file.
func (c cgroup) set(file string, value int64) {
	_ = os.WriteFile(c.node.Path(c.dir+"/"+file), strconv.AppendInt(nil, value, 10), 0o644)
}

func (c cgroup) tasks() int64 { return parseNumber(c.text("pids.current")) }

// heldBytes returns the memory that the kernel cannot reclaim.
func (c cgroup) heldBytes() int64 {
	reclaimable := sumFields(c.text("memory.stat"), "active_file ", "inactive_file ", "slab_reclaimable ")
	return max(0, parseNumber(c.text("memory.current"))-reclaimable)
}

func (c cgroup) pids() (pids []int) {
	for field := range strings.FieldsSeq(c.text("cgroup.procs")) {
		if pid := int(parseNumber(field)); pid > 1 {
			pids = append(pids, pid)
		}
	}
	return pids
}

type process struct {
	pid            int
	name           string // safe for a terminal
	group, session int64
	tasks, bytes   int64
}

func (c cgroup) processes() (all []process) {
	// The places of fields after the name; see proc_pid_stat(5).
	const group, session, threads, residentPages = 2, 3, 17, 21
	for _, pid := range c.pids() {
		_, stat, _ := strings.Cut(c.node.Text(procDir(pid)+"/stat"), "(")
		nameEnd := strings.LastIndexByte(stat, ')')
		fields := strings.Fields(stat[nameEnd+1:])
		if nameEnd < 0 || len(fields) <= residentPages {
			continue
		}
		all = append(all, process{
			pid:     pid,
			name:    strings.Map(sanitizeRune, stat[:nameEnd]),
			group:   parseNumber(fields[group]),
			session: parseNumber(fields[session]),
			tasks:   parseNumber(fields[threads]),
			bytes:   parseNumber(fields[residentPages]) * int64(os.Getpagesize()),
		})
	}
	return all
}

func procDir(pid int) string { return "/proc/" + strconv.Itoa(pid) }

func sanitizeRune(r rune) rune {
	switch {
	case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9', strings.ContainsRune("_.+-", r):
		return r
	}
	return '?'
}

// parseNumber returns the first word of a text as a number, or 0.
func parseNumber(text string) int64 {
	word, _, _ := strings.Cut(strings.TrimSpace(text), " ")
	n, _ := strconv.ParseInt(word, 10, 64)
	return n
}

// sumFields adds the numbers of all lines that begin with one of the keys.
func sumFields(text string, keys ...string) (sum int64) {
	for line := range strings.Lines(text) {
		for _, key := range keys {
			if value, ok := strings.CutPrefix(strings.TrimLeft(line, " "), key); ok {
				sum += parseNumber(value)
			}
		}
	}
	return sum
}
