package simulate

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"vcn/api"
	"vcn/cli/simulate/swf"
)

// TraceOptions say how batch jobs become clusters.
type TraceOptions struct {
	CPUsPerWorker int           // zero: 1
	Memory        api.Quantity  // of each worker; zero: what the trace says, or memoryPerCPU
	Lead          time.Duration // added to the time a job asked for, as its slot has to hold its provisioning too
	Wait          time.Duration // of each request
	JobsMax       int           // zero: RequestsMax, and then more are an error
	// From and Until select jobs by the time when they were submitted. A zero time
	// selects all.
	From, Until time.Time
}

// memoryPerCPU is a worker's memory for each processor, if the trace does not say it.
const memoryPerCPU = api.GiB

// traceStart is the start of a trace that does not say its own.
var traceStart = time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)

// Trace holds the requests of a trace.
type Trace struct {
	Requests []Request
	// Skipped counts jobs that have no processors, or never ran and asked for no time.
	Skipped int
	// Unlimited counts jobs that asked for more time than any slot has. They ask for as long as they ran.
	Unlimited int
	// Unreadable has the lines of sacct that were left out.
	Unreadable swf.Unreadable
	// Start is the time from which the trace counts.
	Start time.Time
}

// ReadTrace reads jobs in the Standard Workload Format or from sacct, plain or compressed by
// gzip. A job becomes a frontend and ⌈processors/CPUsPerWorker⌉ workers. Its slot is as long as
// the time that the job asked for or ran, whichever is longer. The cluster ends when the job did.
// Errors are *swf.Error, ErrInvalid, or the reader's.
func ReadTrace(in io.Reader, o TraceOptions) (Trace, error) {
	if o.CPUsPerWorker == 0 {
		o.CPUsPerWorker = 1
	}
	if o.CPUsPerWorker < 0 || o.CPUsPerWorker > api.CPUsMax {
		return Trace{}, invalid("%d cores of each worker: want 1-%d", o.CPUsPerWorker, api.CPUsMax)
	}
	plain, err := unzipped(in)
	if err != nil {
		return Trace{}, err
	}
	r := swf.NewReader(plain)
	var t Trace
	for first := true; ; first = false {
		j, err := r.Next()
		if first {
			t.Start = startOf(r.Header(), j)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return Trace{}, fmt.Errorf("read trace: %w", err)
		}
		at := t.Start.Add(seconds(j.Submit))
		if !o.From.IsZero() && at.Before(o.From) || !o.Until.IsZero() && !at.Before(o.Until) {
			continue
		}
		if seconds(j.RequestedTime) > api.SlotLengthMax-day {
			j.RequestedTime = swf.Unknown
			t.Unlimited++
		}
		q, ok := o.request(&j, at)
		if !ok {
			t.Skipped++
			continue
		}
		if len(t.Requests) == RequestsMax {
			return Trace{}, invalid("more than %d jobs: choose fewer", RequestsMax)
		}
		if t.Requests = append(t.Requests, q); len(t.Requests) == o.JobsMax {
			break
		}
	}
	t.Unreadable = r.Unreadable()
	return t, nil
}

// startOf returns the time from which a trace counts. None waits twenty years for its first job: those are Unix times.
func startOf(h swf.Header, first swf.Job) time.Time {
	if seconds(first.Submit) > 20*365*day {
		return time.Unix(0, 0).UTC()
	}
	if at, ok := h.Start(); ok {
		return at
	}
	return traceStart
}

// unzipped returns the text of a trace, which may be compressed by gzip.
func unzipped(in io.Reader) (io.Reader, error) {
	b := bufio.NewReader(in)
	if head, _ := b.Peek(2); !bytes.Equal(head, []byte{0x1f, 0x8b}) {
		return b, nil
	}
	z, err := gzip.NewReader(b)
	if err != nil {
		return nil, fmt.Errorf("decompress trace: %w", err)
	}
	return z, nil
}

// seconds returns a number of seconds as a duration of at most 200 years.
func seconds(s float64) time.Duration {
	const most = 200 * 365 * 24 * time.Hour
	return time.Duration(min(math.Round(s), most.Seconds())) * time.Second
}

// request returns the request of one job; false if the job asks for nothing.
func (o *TraceOptions) request(j *swf.Job, at time.Time) (Request, bool) {
	procs := j.RequestedProcs
	if procs <= 0 {
		procs = j.Procs
	}
	asked, ran := seconds(j.RequestedTime), seconds(j.Run)
	if asked <= 0 {
		asked = ran
	}
	if ran <= 0 { // it ran for less than half a second, or is known by what it asked for only
		ran = time.Second
		if j.Run == swf.Unknown {
			ran = asked
		}
	}
	if procs <= 0 || asked <= 0 && j.Run == swf.Unknown || j.Status == swf.StatusCanceled && j.Run <= 0 {
		return Request{}, false
	}
	limit := max(asked, ran)
	per := int64(o.CPUsPerWorker)
	q := Request{At: at, Length: slotLength(limit + o.Lead), Limit: slotLength(limit), Runs: ran, Wait: o.Wait, Project: projectOf(j),
		Workers: int(min((procs+per-1)/per, math.MaxInt32)), Shape: api.NodeShape{CPUs: o.CPUsPerWorker, Memory: o.memory(j)}}
	return q, true
}

// slotLength rounds a time up to whole minutes, and cuts it to the longest slot.
func slotLength(d time.Duration) time.Duration {
	return min((d + time.Minute - 1).Truncate(time.Minute), api.SlotLengthMax)
}

func projectOf(j *swf.Job) string {
	if j.Group >= 0 {
		return fmt.Sprintf("group-%d", j.Group)
	}
	return ""
}

// memory returns the memory of each worker: that of a processor, times its processors.
func (o *TraceOptions) memory(j *swf.Job) api.Quantity {
	if o.Memory > 0 {
		return o.Memory
	}
	kb := j.RequestedMemory
	if kb <= 0 {
		kb = j.UsedMemory
	}
	if kb <= 0 {
		return min(memoryPerCPU*api.Quantity(o.CPUsPerWorker), api.MemoryMax)
	}
	total := kb * 1024 * float64(o.CPUsPerWorker)
	mib := math.Ceil(total / float64(api.MiB))
	return min(max(api.Quantity(min(mib, 1<<30))*api.MiB, api.MemoryMin), api.MemoryMax)
}
