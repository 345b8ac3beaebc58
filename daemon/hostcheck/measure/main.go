package main

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	mib        = 1 << 20
	block      = 4096
	eachTime   = time.Second
	writers    = 8
	readers    = 32
	streamsMax = 8
	dialMax    = 10 * time.Second
	connLife   = 30 * time.Second // ends a measurement whose large packets are lost
	sinkLife   = 5 * time.Minute
)

func main() {
	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "sink":
		sink(listen(args[1]))
	case len(args) == 3 && args[0] == "answer":
		answer(must(strconv.Atoi(args[1])), listen(args[2]))
	case len(args) == 3 && args[0] == "link":
		link(must(strconv.Atoi(args[1])), args[2])
	case len(args) == 2 && args[0] == "ping":
		must(0, ping(args[1]))
	case len(args) == 5:
		threads := max(must(strconv.Atoi(args[0])), 1)
		if size := must(strconv.Atoi(args[1])); size > 0 {
			processor(threads)
			memory(threads, size)
		}
		if args[2] != "" {
			disk(args[2], max(int64(must(strconv.Atoi(args[3]))), mib))
		}
		if args[4] != "" {
			network(min(threads+1, streamsMax), args[4])
		}
	default:
		must(0, errors.New("vcnctl host check runs this program"))
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		fmt.Fprintln(os.Stderr, "vcn-measure:", err)
		os.Exit(1)
	}
	return v
}

// rate repeats a step in several threads, and prints the steps a second. The time includes that of finish.
func rate(kind string, threads int, step func(thread int), finish func()) {
	var steps atomic.Int64
	var over atomic.Bool // the clock is slow to read in some guests
	var running sync.WaitGroup
	began := time.Now()
	time.AfterFunc(eachTime, func() { over.Store(true) })
	for thread := range threads {
		running.Go(func() {
			for again := true; again; again = !over.Load() {
				step(thread)
				steps.Add(1)
			}
		})
	}
	if running.Wait(); finish != nil {
		finish()
	}
	fmt.Println(kind, int64(math.Ceil(float64(steps.Load())/time.Since(began).Seconds())))
}

// pages returns memory that is aligned for direct I/O. Its content is random, so that nothing can compress or share it.
func pages(size int) []byte {
	b := must(syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON))
	for n := must(rand.NewChaCha8([32]byte{}).Read(b[:min(size, mib+1)])); n < size; {
		n += copy(b[n:], b[:n])
	}
	return b
}

func processor(threads int) {
	var kept atomic.Uint64 // or the compiler drops the loop
	rate("processor", threads, func(int) {
		x := kept.Load() | 1
		for range 1_000_000 {
			x = (x ^ x>>29) * 0x9e3779b97f4a7c15
		}
		kept.Store(x)
	}, nil)
}

func memory(threads, size int) {
	half := max(size/threads/2/mib, 1) * mib
	buffers, at := make([][]byte, threads), make([]int, threads)
	var filling sync.WaitGroup
	for i := range buffers {
		filling.Go(func() { buffers[i] = pages(2 * half) })
	}
	filling.Wait()
	rate("memory", threads, func(i int) {
		at[i] = (at[i] + copy(buffers[i][half+at[i]:], buffers[i][at[i]:][:mib])) % half
	}, nil)
}

func disk(path string, size int64) {
	f := must(os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_DIRECT, 0o600))
	if must(f.Stat()).Mode().IsRegular() {
		must(0, f.Truncate(size)) // writes that extend a file wait for each other
	}
	var written atomic.Int64
	data := pages(mib)
	rate("disk-write", writers, func(int) { must(f.WriteAt(data, (written.Add(mib)-mib)%size)) }, func() { must(0, f.Sync()) })
	blocks := min(written.Load(), size) / block // a hole is read without the disk
	rate("disk-read", readers, func(i int) { must(f.ReadAt(data[i*block:][:block], rand.Int64N(blocks)*block)) }, nil)
}

func dial(address string) *net.TCPConn {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		conn, err := net.DialTimeout("tcp", address, dialMax)
		if errors.Is(err, syscall.ECONNREFUSED) && time.Since(began) < dialMax { // the other end is starting
			continue
		}
		must(0, must(conn, err).SetDeadline(time.Now().Add(connLife)))
		return conn.(*net.TCPConn)
	}
}

func network(streams int, address string) {
	var conns []*net.TCPConn
	for range streams {
		conns = append(conns, dial(address))
	}
	data := pages(mib)
	rate("network", streams, func(i int) { must(conns[i].Write(data)) }, func() {
		for _, c := range conns {
			must(0, c.CloseWrite())
			if _, err := c.Read(data); errors.Is(err, os.ErrDeadlineExceeded) { // the sink closes when it has read everything
				must(0, err)
			}
		}
	})
}

func sink(l net.Listener) {
	for {
		go discard(must(l.Accept()))
	}
}

func discard(conn net.Conn) {
	defer conn.Close()
	for b, err := make([]byte, mib), error(nil); err == nil; {
		_, err = conn.Read(b)
	}
}
