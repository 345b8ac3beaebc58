package httpapi_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"runtime"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// courseSpec is a course of daily dates, or a single cluster, with some accounts.
func courseSpec(name string, dates, accounts int) api.Spec {
	spec := controltest.Spec(name, 1)
	if dates > 1 {
		spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "1h", Zone: "UTC", Repeat: fmt.Sprint("FREQ=DAILY;COUNT=", dates)}
	}
	for i := 1; i < accounts; i++ {
		spec.Users = append(spec.Users, api.User{Name: fmt.Sprint("student", i), Keys: []string{controltest.Key}})
	}
	return spec
}

// weighingClient drops an answer. If it weighs, it notes the live heap when the first bytes arrive.
type weighingClient struct {
	*httptest.ResponseRecorder
	weighs bool
	bytes  int
	heap   uint64
}

func (c *weighingClient) Write(p []byte) (int, error) {
	if c.weighs && c.bytes == 0 {
		c.heap = liveHeap()
	}
	c.bytes += len(p)
	return len(p), nil
}

func liveHeap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // pools are emptied in two steps
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// benchmarkGet measures a GET at the leader. held-MB is what the server holds for a client that does not read.
func benchmarkGet(b *testing.B, w *world, path string) {
	get := func(weighs bool) *weighingClient {
		req, c := httptest.NewRequest("GET", path, nil), &weighingClient{ResponseRecorder: httptest.NewRecorder(), weighs: weighs}
		req.Header.Set("Authorization", "Bearer "+w.rig.Operator)
		if w.hosts[controltest.HostID(0)].server.Public().ServeHTTP(c, req); c.Code != http.StatusOK {
			b.Fatalf("status %d", c.Code)
		}
		return c
	}
	before := liveHeap()
	first := get(true)
	b.ReportAllocs()
	for b.Loop() {
		get(false)
	}
	b.ReportMetric(float64(first.bytes)/1e6, "answer-MB")
	b.ReportMetric(float64(max(first.heap, before)-before)/1e6, "held-MB")
}

// BenchmarkListCourses lists three courses of 100 dates and 800 accounts.
func BenchmarkListCourses(b *testing.B) {
	w := newWorld(b, controltest.Options{}, 1)
	for i := range 3 {
		decode[api.SeriesResult](b, w.op("POST", api.PathReservations, courseSpec(fmt.Sprint("course", i), 100, 800)), 201)
	}
	b.Run("reservations", func(b *testing.B) { benchmarkGet(b, w, api.PathReservations) })
	b.Run("series", func(b *testing.B) { benchmarkGet(b, w, api.PathSeries) })
}

// BenchmarkListAmongBookings lists the volumes, the bookings and the feed of a project with 400 volumes and 3 000 bookings.
func BenchmarkListAmongBookings(b *testing.B) {
	w := newWorld(b, controltest.Options{}, 1)
	day, spec := time.Now().UTC().Truncate(time.Hour).AddDate(0, 0, 7), controltest.Spec("sample", 1)
	spec.Slot = api.Slot{Start: day.AddDate(0, 0, -2).Format(time.RFC3339), For: "4h"}
	id := w.reserve(spec).ID
	sample, _ := w.rig.FSM.View().Reservation(id)
	for i := range 400 {
		decode[api.Volume](b, w.op("POST", api.PathVolumes, api.VolumeRequest{Name: fmt.Sprint("v", i), Project: "studio", Size: api.GiB}), 201)
	}
	w.rig.Fill(&sample, rand.New(rand.NewPCG(1, 2)), day, 8000, 3000)
	b.Run("volumes", func(b *testing.B) { benchmarkGet(b, w, api.PathVolumes) })
	b.Run("reservations", func(b *testing.B) { benchmarkGet(b, w, api.PathReservations) })
	b.Run("feed", func(b *testing.B) { benchmarkGet(b, w, api.PathFeed) })
}

// BenchmarkAddPersonToCourse adds one person to a course of 100 dates and 1 000 people, as vcnctl does.
func BenchmarkAddPersonToCourse(b *testing.B) {
	w := newWorld(b, controltest.Options{}, 1)
	decode[api.SeriesResult](b, w.op("POST", api.PathReservations, courseSpec("course", 100, 1000)), 201)
	added, size, before := 0, 0, processorTime(b)
	for b.Loop() {
		added++
		change := api.Change{AddUsers: []api.User{{Name: fmt.Sprint("newcomer", added), Keys: []string{controltest.Key}}}}
		a := w.op("PATCH", api.PathSeries+"/course?brief=true", change)
		if size = len(a.body); a.status != http.StatusOK {
			b.Fatalf("status %d: %s", a.status, a.body)
		}
	}
	b.ReportMetric((processorTime(b)-before).Seconds()*1000/float64(added), "cpu-ms/op")
	b.ReportMetric(float64(size)/1e6, "answer-MB")
}

// processorTime returns what the process has used so far.
func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
