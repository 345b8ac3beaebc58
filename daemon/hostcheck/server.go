package hostcheck

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/hostops"
	"vcn/internal/hostroute"
	"vcn/internal/vitals"
)

var (
	callHello   = call[none, none]{"hello", helloTimeMax}
	callEcho    = call[uint32, []byte]{"echo", callTimeMax}
	callProbe   = call[hostops.Probe, hostops.ProbeResult]{"probe", callTimeMax}
	callRouter  = call[netip.Addr, none]{"router", callTimeMax}
	callStore   = call[string, none]{"store", callTimeMax}
	callFence   = call[none, none]{"fence", callTimeMax}
	callSetup   = call[none, []string]{"setup", callTimeMax}
	callPortal  = call[portal, none]{"portal", callTimeMax}
	callPing    = call[ping, none]{"ping", callTimeMax}
	callJob     = call[job, speeds]{"job", jobTimeMax}
	callSink    = call[none, string]{"sink", callTimeMax}
	callMeasure = call[measurement, speeds]{"measure", callTimeMax}
	callLinkJob = call[linkJob, api.LinkFigures]{"link-job", callTimeMax}
	callAnswer  = call[int, string]{"answer", callTimeMax}
	callLink    = call[exchange, api.LinkFigures]{"link", callTimeMax}
)

const (
	sinkPort     = "7448"
	patternBytes = 1 << 20
	diskBytes    = 256 << 20
)

//go:embed job.sh
var jobScript string

// Store lends a volume for a moment; see agent.Agent.WithScratch.
type Store interface {
	WithScratch(ctx context.Context, s hostops.VolumeSpec, use func(hostops.Volumes, hostops.Volume) error) error
}

// Server is a host's part of a check.
type Server struct {
	Probes       hostops.Probes
	Neighbours   hostops.Neighbours
	PublicBridge string
	Address      string // of this host
	Program      string // path of vcn-measure
	// Store returns this host's store or the shared one, by its id as a host. It is nil if this host does not keep it.
	Store      func(id string) Store
	InFrontend func(ctx context.Context, reservation string, stdin []byte, args ...string) (string, error)
	// VerifyImages is images.Store.Verify. It may be nil.
	VerifyImages func(context.Context) (sound int, damaged []vitals.DamagedImage, err error)
	// Warnings tries this host's firewall and links, and returns what is wrong with them.
	Warnings func() ([]string, error)
	// Fence returns an error if a bar in the shared store would not hold all clients of this host.
	Fence func(context.Context) error
	Dial  func(ctx context.Context, network, address string) (net.Conn, error)
}

// Register adds the internal routes.
func (s Server) Register(mux *hostroute.Mux) {
	callHello.serve(mux, func(context.Context, none) (none, error) { return none{}, nil })
	callEcho.serve(mux, s.echo)
	callProbe.serve(mux, s.Probes.Probe)
	callRouter.serve(mux, s.askRouter)
	callStore.serve(mux, s.writeStore)
	callSetup.serve(mux, func(context.Context, none) ([]string, error) { return s.Warnings() })
	callFence.serve(mux, func(ctx context.Context, _ none) (none, error) { return none{}, s.Fence(ctx) })
	callImages.serve(mux, s.verifyImages)
	callPortal.serve(mux, s.dialPortal)
	callPing.serve(mux, s.pingRouter)
	callJob.serve(mux, s.runJob)
	callSink.serve(mux, s.sink)
	callMeasure.serve(mux, s.measure)
	callLinkJob.serve(mux, s.runLinkJob)
	callAnswer.serve(mux, s.answer)
	callLink.serve(mux, s.measureLink)
}

func (s Server) echo(ctx context.Context, id uint32) ([]byte, error) {
	address, echo, err := s.Probes.Echo(id)
	if err == nil {
		context.AfterFunc(ctx, func() { echo.Close() })
	}
	return address, err
}

func (s Server) askRouter(ctx context.Context, router netip.Addr) (none, error) {
	own, _ := net.InterfaceAddrs() // a host that is the router does not answer itself
	if slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), router.String()+"/") }) {
		return none{}, nil
	}
	macs, err := s.Neighbours.WhoHas(ctx, s.PublicBridge, router)
	if err == nil && len(macs) == 0 {
		err = errors.New("no answer to ARP on " + s.PublicBridge)
	}
	return none{}, err
}

func (s Server) withScratch(ctx context.Context, id string, spec hostops.VolumeSpec, use func(hostops.Volumes, hostops.Volume) error) error {
	if store := s.Store(id); store != nil {
		return store.WithScratch(ctx, spec, use)
	}
	return errors.New("the leader has not opened it")
}

// writeStore writes random bytes to a new volume, and reads them back.
func (s Server) writeStore(ctx context.Context, id string) (none, error) {
	written, read := make([]byte, patternBytes), make(prefix, patternBytes)
	rand.Read(written) // never fails
	fill := func(_ context.Context, w io.WriterAt) error { _, err := w.WriteAt(written, 0); return err }
	return none{}, s.withScratch(ctx, id, hostops.VolumeSpec{SizeBytes: patternBytes, Fill: fill}, func(store hostops.Volumes, v hostops.Volume) error {
		err := errors.Join(store.Flush(ctx, v.ID), store.Read(ctx, v.ID, read))
		if err == nil && !bytes.Equal(written, read) {
			err = errors.New("it returns other data than was written")
		}
		return err
	})
}

// prefix keeps the first bytes of a volume, whose size a store may have rounded up.
type prefix []byte

func (p prefix) WriteAt(b []byte, at int64) (int, error) {
	copy(p[min(at, int64(len(p))):], b)
	return len(b), nil
}

// measurement is one run of vcn-measure. It leaves out each part whose field is zero.
type measurement struct {
	Threads     int
	MemoryBytes int64  // processor and memory
	Store       string // the disk of a host, by its id
	Sink        string // the network to this address and port
}

func (m measurement) args(disk string) []string {
	return []string{strconv.Itoa(m.Threads), strconv.FormatInt(m.MemoryBytes, 10), disk, strconv.Itoa(diskBytes), m.Sink}
}

// job is a measurement in a worker.
type job struct {
	Reservation, Worker string
	Installed           bool // an earlier job has brought the program
	measurement
}

type speeds map[api.FigureKind]int64

// parseFigures returns the positive figures of some kinds that vcn-measure has printed.
func parseFigures[Kind ~string](text string, kinds []Kind) map[Kind]int64 {
	out := map[Kind]int64{}
	for line := range strings.Lines(text) {
		var kind Kind
		var n int64
		if _, err := fmt.Sscan(line, &kind, &n); err == nil && n > 0 && slices.Contains(kinds, kind) {
			out[kind] = n
		}
	}
	return out
}

// runJob brings vcn-measure along, so that a check needs no images of its own.
func (s Server) runJob(ctx context.Context, j job) (speeds, error) {
	program, err := os.ReadFile(s.Program)
	if err != nil {
		return nil, err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if !j.Installed { // the way into a guest is slow
		w.Write(program) // a buffer takes everything
		w.Close()
	}
	out, err := s.InFrontend(ctx, j.Reservation, packed.Bytes(), append([]string{"/bin/sh", "-c", jobScript, "job", j.Worker, j.Sink}, j.args("/var/tmp/vcn-check")...)...)
	return parseFigures(out, figureKinds), err
}

// sink takes the traffic of a measurement until ctx ends, and returns where.
func (s Server) sink(ctx context.Context, _ none) (string, error) {
	return s.startListener(ctx, "sink")
}

// startListener runs vcn-measure until ctx ends, with this host's address as its last argument. It returns that address.
func (s Server) startListener(ctx context.Context, args ...string) (string, error) {
	address := net.JoinHostPort(s.Address, sinkPort)
	cmd := exec.CommandContext(ctx, s.Program, append(args, address)...)
	if err := cmd.Start(); err != nil {
		return "", err
	}
	go cmd.Wait()
	return address, nil
}

func (s Server) measure(ctx context.Context, m measurement) (got speeds, err error) {
	run := func(_ hostops.Volumes, disk hostops.Volume) error {
		out, err := outputOf(exec.CommandContext(ctx, s.Program, m.args(disk.Path)...))
		got = parseFigures(out, figureKinds)
		return err
	}
	if m.Store == "" {
		err = run(nil, hostops.Volume{})
	} else {
		err = s.withScratch(ctx, m.Store, hostops.VolumeSpec{SizeBytes: diskBytes}, run)
	}
	return got, err
}

// outputOf runs vcn-measure. The error is its own message, if it has printed one.
func outputOf(cmd *exec.Cmd) (string, error) {
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		return "", errors.New(string(exit.Stderr))
	}
	return string(out), err
}
