package process

import (
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"testing"
)

// Anybody may lower the priority, and nobody raise it again. So this runs in a process of its own.
func TestNicenessReachesEveryThread(t *testing.T) {
	if os.Getenv("VCN_TEST_NICE") == "" {
		cmd := exec.Command(os.Args[0], "-test.run", t.Name())
		cmd.Env = append(os.Environ(), "VCN_TEST_NICE=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	locked := make(chan struct{})
	for range 8 {
		go func() {
			runtime.LockOSThread()
			locked <- struct{}{}
			<-t.Context().Done()
		}()
		<-locked
	}
	if err := setNiceness(19); err != nil {
		t.Fatal(err)
	}
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil || len(threads) < 8 {
		t.Fatal(len(threads), err)
	}
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		if prio, err := syscall.Getpriority(syscall.PRIO_PROCESS, id); err == nil && 20-prio != 19 {
			t.Errorf("thread %d has the niceness %d", id, 20-prio)
		}
	}
}
