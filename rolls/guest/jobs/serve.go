package jobs

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"vcn/rolls/guestapi"
)

const (
	// listenTimeout ends a job that would hold its worker for nothing.
	listenTimeout = 15 * time.Minute
	retryEvery    = time.Second
)

// Serve runs the command of an application in its job, and keeps its socket forwarded to the frontend.
func Serve(ctx context.Context, account, app, command string) error {
	dir, err := os.MkdirTemp("/tmp", "vcn-app-") // the path of a socket must be short
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var forwarder sync.WaitGroup
	defer forwarder.Wait()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)

	socket := dir + "/socket"
	server := prepareProgram(ctx, "bash", "-lc", command)
	server.Env = append(os.Environ(), "VCN_SOCKET="+socket)
	forwarder.Go(func() { end(forwardSocket(ctx, socket, guestapi.AppSocket(account, app))) })
	err = server.Run()
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%s has ended: %w", app, err)
	}
	return nil
}

func prepareProgram(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = os.Stdout, os.Stderr, 10*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd
}

// forwardSocket waits until the application listens, so that the frontend's socket means that it is ready. It logs in
// again after a restart of the frontend.
func forwardSocket(ctx context.Context, local, remote string) error {
	for began := time.Now(); !isListening(local); time.Sleep(retryEvery) {
		if ctx.Err() != nil || time.Since(began) > listenTimeout {
			return fmt.Errorf("it did not listen on $VCN_SOCKET within %.0f minutes", listenTimeout.Minutes())
		}
	}
	for {
		_ = prepareProgram(ctx, "ssh", "-N", "-F", "/etc/ssh/ssh_config", "-o", "BatchMode=yes", "-o", "ExitOnForwardFailure=yes",
			"-o", "ServerAliveInterval=30", "-R", remote+":"+local, "frontend").Run() // it says why in the job's output
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(5 * retryEvery):
		}
	}
}

func isListening(socket string) bool {
	conn, err := net.DialTimeout("unix", socket, time.Second)
	if err == nil {
		conn.Close()
	}
	return err == nil
}
