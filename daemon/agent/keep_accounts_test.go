package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	students      = 300
	copiesOfHomes = 9 // a course's volume and its snapshots
)

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// campus is a store with courses, each in a project of its own, and the path from its leader to its disk.
type campus struct {
	tb    testing.TB
	rig   *controltest.Rig
	homes map[string][]api.Home // by volume; the state would need a cluster for each
	has   model.Assignment
	disk  *keptFiles
}

func newCampus(tb testing.TB, courses int) *campus {
	c := &campus{tb: tb, rig: controltest.New(tb, controltest.Options{Hosts: 1}), homes: map[string][]api.Home{}, disk: newKeptFiles(tb)}
	for course := range courses {
		for day := range copiesOfHomes {
			c.addVolume(course, day)
		}
	}
	return c
}

// homesOf returns the homes of a course as a snapshot of some day has them.
func homesOf(course, day int) (homes []api.Home) {
	for i := range students {
		name := fmt.Sprintf("s%03d%03d", course, i)
		homes = append(homes, api.Home{Account: name, Person: api.Identity{Name: "Student " + name, Mail: name + "@example.org"},
			Keys: []string{fmt.Sprintf("SHA256:%43s", name)}, PersonUntil: time.Date(2031, 1, 1+day, 0, 0, 0, 0, time.UTC)})
	}
	return homes
}

func (c *campus) addVolume(course, day int) {
	id := fmt.Sprintf("dv-%03d-%03d", course, day)
	c.homes[id] = homesOf(course, day)
	c.rig.Apply2(fsm.VolumeCreate{ID: id, Name: id, Project: fmt.Sprintf("course%03d", course), Host: controltest.HostID(0), SizeBytes: 256 << 20})
}

func (c *campus) assignment(v *fsm.View) model.Assignment {
	a := v.AssignmentFor(controltest.HostID(0))
	for i := range a.Records.DataVolumes {
		a.Records.DataVolumes[i].Homes = c.homes[a.Records.DataVolumes[i].ID]
	}
	return a
}

// answer is the leader's part. Without an earlier state it sends all.
func (c *campus) answer(before *fsm.View) []byte {
	a := c.assignment(c.rig.FSM.View())
	if before != nil {
		old := c.assignment(before)
		a = a.Since(old).VolumesSince(old)
	}
	a, err := new(model.AccountFolder).Fold(a)
	check(c.tb, err)
	return encode(c.tb, a)
}

// take is the host's part. It returns the bytes that it has written.
func (c *campus) take(answer []byte) int {
	var a model.Assignment
	check(c.tb, json.Unmarshal(answer, &a))
	a, err := a.Onto(c.has)
	check(c.tb, err)
	c.has = a
	return c.disk.save(a)
}

func encode[T any](tb testing.TB, v T) []byte {
	b, err := json.Marshal(v)
	check(tb, err)
	return b
}

// keptFiles is an agent's directory. It counts what is written, and can refuse a file.
type keptFiles struct {
	hostFiles
	tb       testing.TB
	path     string
	accounts *keptAccounts
	written  int
	refuses  string
}

func newKeptFiles(tb testing.TB) *keptFiles {
	return &keptFiles{tb: tb, path: filepath.Join(tb.TempDir(), AssignmentFile), accounts: new(keptAccounts)}
}

func (f *keptFiles) Write(path string, data []byte) error {
	if filepath.Base(path) == f.refuses {
		return syscall.ENOSPC
	}
	f.written += len(data)
	return f.hostFiles.Write(path, data)
}

func (f *keptFiles) save(a model.Assignment) int {
	f.written = 0
	check(f.tb, saveAssignment(f, f.path, a, nil, f.accounts))
	return f.written
}

// restart returns the records that the next process reads.
func (f *keptFiles) restart() (volumes []model.DataVolume, whole bool) {
	f.accounts = new(keptAccounts)
	a, whole, err := loadAssignment(f, f.path, f.accounts)
	check(f.tb, err)
	return a.Records.DataVolumes, whole
}

func (f *keptFiles) wantAfterRestart(a model.Assignment) {
	f.tb.Helper()
	if got, whole := f.restart(); !whole || !reflect.DeepEqual(got, a.Records.DataVolumes) {
		f.tb.Errorf("after a restart the host has other records; whole: %t", whole)
	}
}

func TestASnapshotOfACourseCostsLittleOnAStoreOfAnySize(t *testing.T) {
	list := len(encode(t, homesOf(0, 0)))
	sentWith := func(courses int) int {
		c := newCampus(t, courses)
		first := c.answer(nil)
		if c.take(first); len(first) > courses*list*3/2 {
			t.Errorf("the first assignment of %d courses has %d bytes, and one list of accounts %d", courses, len(first), list)
		}
		before := c.rig.FSM.View()
		c.addVolume(0, copiesOfHomes)
		change := c.answer(before)
		if written := c.take(change); written > courses*list/3 {
			t.Errorf("with %d courses the host writes %d bytes, and one list of accounts has %d", courses, written, list)
		}
		if want := c.assignment(c.rig.FSM.View()); string(encode(t, c.has)) != string(encode(t, want)) {
			t.Errorf("with %d courses the host has another assignment than the leader", courses)
		}
		c.disk.wantAfterRestart(c.has)
		return len(change)
	}
	const digits = 20
	if few, many := sentWith(3), sentWith(12); many > few+digits {
		t.Errorf("a change takes %d bytes with 3 courses, and %d with 12", few, many)
	}
}

// coursesOf returns an assignment with one volume for each course.
func coursesOf(courses ...int) (a model.Assignment) {
	for _, course := range courses {
		homes := homesOf(course, 1)[:3]
		homes[0].PersonUntil, homes[1].PersonUntil = time.Time{}, homes[1].PersonUntil.Add(-time.Hour)
		a.Records.DataVolumes = append(a.Records.DataVolumes, model.DataVolume{Disk: model.Disk{ID: fmt.Sprint("dv-", course)},
			Homes: homes, HomesKnown: true, LastUse: &model.LastUse{Reach: []string{"192.0.2.0/24"}}})
	}
	return a
}

func TestRecordsOutliveAFailureAtEitherFile(t *testing.T) {
	f := newKeptFiles(t)
	f.save(coursesOf(1, 2))
	f.refuses = AssignmentFile
	if err := saveAssignment(f, f.path, coursesOf(2, 3), nil, f.accounts); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("on a full disk: %v", err)
	}
	f.wantAfterRestart(coursesOf(1, 2))
	f.refuses = AccountsFile
	f.save(coursesOf(2, 3))
	f.save(coursesOf(3, 4))
	f.wantAfterRestart(coursesOf(3, 4))
}

func TestFormerAccountsLeaveTheHostsDisk(t *testing.T) {
	for _, next := range []model.Assignment{coursesOf(2), coursesOf()} {
		f := newKeptFiles(t)
		f.save(coursesOf(1, 2))
		f.refuses = AccountsFile
		f.save(next)
		f.refuses = ""
		f.save(next)
		for _, path := range []string{f.path, accountsPath(f.path)} {
			if text, err := os.ReadFile(path); err != nil || strings.Contains(string(text), "s001") {
				t.Errorf("%s still names a student of the first course: %v", filepath.Base(path), err)
			}
		}
	}
}

func TestARecordWhoseAccountsAreLostClaimsNothing(t *testing.T) {
	f := newKeptFiles(t)
	f.save(coursesOf(1))
	f.save(coursesOf(1))
	check(t, os.WriteFile(accountsPath(f.path), []byte("{"), 0o600))
	if got, whole := f.restart(); whole || !reflect.DeepEqual(got, []model.DataVolume{{Disk: model.Disk{ID: "dv-1"}}}) {
		t.Errorf("the host has %+v; whole: %t", got, whole)
	}
	f.save(coursesOf(1))
	f.wantAfterRestart(coursesOf(1))
}

func cpuTimeOf(tb testing.TB, do func()) time.Duration {
	var before, after syscall.Rusage
	check(tb, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	do()
	check(tb, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
}

// BenchmarkChangeOfAStore follows one new snapshot from the leader to the disk of a store, whose courses have 300
// students and eight snapshots. Its peer is the whole assignment, which release 0.5 sent and wrote for each change.
func BenchmarkChangeOfAStore(b *testing.B) {
	sizes := []int{3, 30, 300}
	if testing.Short() {
		sizes = sizes[:1]
	}
	for _, courses := range sizes {
		b.Run(fmt.Sprint("courses=", courses), func(b *testing.B) {
			c := newCampus(b, courses)
			first := c.answer(nil)
			c.take(first)
			c.disk.save(c.has) // the first one has its lists in both files
			var whole, change []byte
			wholeTime := cpuTimeOf(b, func() { whole = encode(b, c.assignment(c.rig.FSM.View())) })
			var leaderTime, hostTime time.Duration
			var written int
			for day := copiesOfHomes; b.Loop(); day++ {
				before := c.rig.FSM.View()
				c.addVolume(0, day)
				leaderTime += cpuTimeOf(b, func() { change = c.answer(before) })
				hostTime += cpuTimeOf(b, func() { written = c.take(change) })
			}
			c.rig.Report(c.has.Host)
			status, _ := c.rig.FSM.View().HostStatus(c.has.Host)
			for unit, n := range map[string]int{"sent": len(change), "written": written, "report": len(encode(b, status.Objects)), "first": len(first), "whole": len(whole)} {
				b.ReportMetric(float64(n)/1000, unit+"-kB")
			}
			b.ReportMetric(leaderTime.Seconds()*1000/float64(b.N), "leader-cpu-ms")
			b.ReportMetric(hostTime.Seconds()*1000/float64(b.N), "host-cpu-ms")
			b.ReportMetric(leaderTime.Seconds()/float64(b.N)/wholeTime.Seconds(), "leader-x-whole")
		})
	}
}
