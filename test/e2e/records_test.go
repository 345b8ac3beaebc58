//go:build rooted

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// records is a program in a node that appends numbered lines to a file. It flushes each, and then tells the test.
type records struct {
	login
	cluster, node, file string
	hangUp              func()

	mu    sync.Mutex
	acked int
	last  time.Time
	pause time.Duration // the longest between two records since goOn
}

func (l login) writeRecords(t *testing.T, cluster, node, file string) *records {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	r := &records{login: l, cluster: cluster, node: node, file: file}
	cmd := l.anew().shell(ctx, cluster, node, fmt.Sprintf(`set -e; rm -f %[1]s.end; : >%[1]s; i=0; until [ -e %[1]s.end ]; do i=$((i+1)); echo $i >>%[1]s; sync %[1]s; echo $i; sleep 0.05; done; rm %[1]s.end`+"\n", file))
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			r.mu.Lock()
			if r.acked++; r.acked > 1 {
				r.pause = max(r.pause, time.Since(r.last))
			}
			r.last = time.Now()
			r.mu.Unlock()
		}
	})
	r.hangUp = sync.OnceFunc(func() { cancel(); _ = cmd.Wait(); reader.Wait() }) // it is killed
	t.Cleanup(r.hangUp)
	r.goOn(t)
	return r
}

func (r *records) count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.acked
}

// goOn waits for more records. It returns the longest pause since its last call.
func (r *records) goOn(t *testing.T) (pause time.Duration) {
	t.Helper()
	had := r.count()
	until(t, convergeMax, r.node+" to write more records", func(context.Context) (bool, string) { return r.count() > had+2, strconv.Itoa(r.count()) })
	r.mu.Lock()
	defer r.mu.Unlock()
	pause, r.pause = r.pause, 0
	return pause.Round(time.Millisecond)
}

// end ends the program, and fails unless the disk has all that it has acknowledged.
func (r *records) end(t *testing.T) {
	t.Helper()
	r.run(t, askMax, r.cluster, r.node, fmt.Sprintf(": >%[1]s.end; while [ -e %[1]s.end ]; do sleep 0.1; done\n", r.file))
	r.hangUp()
	r.areIn(t, r.file, r.count())
}

// areIn fails unless a file on the node's disk has the records from the first on, without a gap, and at least so many.
func (r *records) areIn(t *testing.T, file string, least int) {
	t.Helper()
	lines := strings.Fields(r.run(t, askMax, r.cluster, r.node, "dd iflag=direct bs=4096 status=none if="+file+"\n"))
	for i, line := range lines {
		if line != strconv.Itoa(i+1) {
			t.Fatalf("record %d of %s is %q", i+1, file, line)
		}
	}
	if len(lines) < least {
		t.Errorf("%s has %d records, and %d were acknowledged", file, len(lines), least)
	}
}
