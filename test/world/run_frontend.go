package world

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/rolls/guestapi"
)

// The frontends of this file do what rolls/guest/run does. They know only their order, their boot and their homes.

// simulatedCommand returns a command that takes a while and exits with a status.
func simulatedCommand(takes time.Duration, exitCode int) []string {
	return []string{"work", takes.String(), strconv.Itoa(exitCode)}
}

// erasesRecord, as a further word, makes a command remove the record from the homes, as an admin's cleanup would.
const erasesRecord = "--erase"

// runRecord is what a frontend knows of its run.
type runRecord struct {
	guestapi.RunStatus
	ends     time.Time // of the command
	exitCode int
	saved    guestapi.RunState // when the record was last written
}

// storedRecord is a record in the homes.
type storedRecord struct {
	runRecord
	volume string
	writes int64 // a disk with fewer is blank or older, and lacks the record
}

// frontendRun is all that the frontends of one cluster have done with its run.
type frontendRun struct {
	boots    map[int]*runRecord // what each boot has in its memory
	stored   storedRecord
	latest   *runRecord
	starts   int
	outcomes []guestapi.RunStatus
}

// answer is the program "run order" in a frontend on this host.
func (x *runs) answer(h *host, cluster string, c hostops.GuestCommand) hostops.GuestResult {
	var order guestapi.RunOrder
	if err := json.Unmarshal(c.Stdin, &order); err != nil || order.ID != cluster || !slices.Equal(order.Command, x.commands[cluster]) {
		x.w.fail("the frontend of %s has the order %s, want the command %q", cluster, c.Stdin, x.commands[cluster])
		return hostops.GuestResult{Exit: 2}
	}
	homes, mounted := x.homesOf(h, cluster)
	if !mounted { // a guest stands still without its disk
		return hostops.GuestResult{Exit: 1, Stderr: []byte("the homes do not answer")}
	}
	f, boot := x.frontendOf(cluster), h.machine.Boot(cluster, api.FrontendName)
	if f.boots[boot] == nil {
		f.boots[boot] = x.supervise(f, order, homes)
	}
	r := f.boots[boot]
	if !r.Finished() && !r.ends.After(time.Now()) {
		r.State, r.ExitCode = guestapi.RunSucceeded, r.exitCode
		if r.exitCode != 0 {
			r.State = guestapi.RunFailed
		}
	}
	if r.Finished() && !slices.Contains(f.outcomes, r.RunStatus) {
		f.outcomes = append(f.outcomes, r.RunStatus)
	}
	f.latest = r
	if r.saved != r.State {
		x.w.must("the record of a run", x.w.write([]fake.Writer{homes}))
		r.saved = r.State
		f.stored = storedRecord{*r, homes.Volume, x.writesOn(homes)}
	}
	if !r.Finished() && slices.Contains(order.Command, erasesRecord) {
		f.stored = storedRecord{}
	}
	out, _ := json.Marshal(r.RunStatus) // it has only texts and numbers
	return hostops.GuestResult{Stdout: out}
}

// supervise returns the record with which a new boot goes on. It starts the command unless the record or the order
// says that it has started.
func (x *runs) supervise(f *frontendRun, order guestapi.RunOrder, homes fake.Writer) *runRecord {
	var r runRecord
	if x.hasRecord(f, homes) {
		r = f.stored.runRecord
	}
	switch {
	case r.Finished():
	case r.Started || order.Started:
		if f.starts == 0 {
			x.w.fail("the frontend of %s is told of a start that never was", order.ID)
		}
		r.RunStatus = guestapi.RunStatus{State: guestapi.RunInterrupted, ExitCode: 1, Started: true}
	default:
		takes, _ := time.ParseDuration(order.Command[1]) // answer has compared it with a simulatedCommand
		r.exitCode, _ = strconv.Atoi(order.Command[2])
		r.RunStatus, r.ends = guestapi.RunStatus{State: guestapi.RunRunning, Started: true}, time.Now().Add(takes)
		f.starts++
		x.w.note(fmt.Sprintf("start %d of a run's command", f.starts))
		x.w.must("a frontend", x.checkStart(order.ID))
	}
	return &r
}

func (x *runs) frontendOf(cluster string) *frontendRun {
	if x.frontends[cluster] == nil {
		x.frontends[cluster] = &frontendRun{boots: map[int]*runRecord{}}
	}
	return x.frontends[cluster]
}

// homesOf returns the disk with the homes, if the cluster's frontend on this host can write to it. Homes without a disk of
// their own are on the frontend's.
func (x *runs) homesOf(h *host, cluster string) (fake.Writer, bool) {
	r, known := x.w.log.view.Reservation(cluster)
	if !known {
		return fake.Writer{}, false
	}
	volume := r.Nodes[0].Volume
	if homes, apart := x.w.log.view.HomesOf(&r); apart {
		volume = homes.ID
	}
	for _, w := range x.w.fabric.Writers() {
		if w.Volume == volume && w.Reservation == cluster && w.Host == h.id && !x.w.refuses(w) {
			return w, true
		}
	}
	return fake.Writer{}, false
}

func (x *runs) writesOn(disk fake.Writer) int64 {
	return x.w.host(disk.Storage).machine.Records(disk.Volume)
}

func (x *runs) hasRecord(f *frontendRun, homes fake.Writer) bool {
	return f.stored.volume == homes.Volume && x.writesOn(homes) >= f.stored.writes
}
