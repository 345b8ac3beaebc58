package frontendtest

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"
	"golang.org/x/sys/unix"
)

const (
	statusNotRun = 127
	readBytesMax = 255 << 10 // as OpenSSH has it
	// handleAt is the offset of the handle or path in an SFTP request, after length, type, id and its own length.
	handleAt = 13
)

// session serves one session until the client closes it, and ends its program.
func (f *Frontends) session(as login, asked ssh.NewChannel) {
	ch, requests, err := asked.Accept()
	if err != nil {
		return
	}
	ctx, end := context.WithCancel(context.Background())
	var tty terminal
	var programs sync.WaitGroup
	defer func() {
		if tty.outer == nil { // OpenSSH only closes the input and output of such a command, so it gets time to end
			defer time.AfterFunc(3*time.Second, end).Stop()
			programs.Wait()
		}
		end()
		tty.outer.Close()
		programs.Wait() // one of them may be starting with the inner end
		tty.inner.Close()
	}()
	for req := range requests {
		var arg struct {
			Text string
			Rest []byte `ssh:"rest"`
		}
		_ = ssh.Unmarshal(req.Payload, &arg) // some requests have no text
		var program func() int
		switch req.Type {
		case "pty-req":
			if tty, err = openTerminal(arg.Text); err == nil {
				err = tty.resize(arg.Rest)
			}
		case "window-change":
			err = tty.resize(req.Payload)
		case "shell", "exec":
			program = func() int { return f.run(ctx, as, arg.Text, ch, tty) }
		case "subsystem":
			program = func() int { return f.serveFiles(as, ch) }
			if f.SFTPServer != "" {
				program = func() int { return f.run(ctx, as, "exec "+f.SFTPServer, ch, tty) }
			}
		}
		if _ = req.Reply(err == nil, nil); program != nil {
			programs.Go(func() {
				_, _ = ch.SendRequest("exit-status", false, binary.BigEndian.AppendUint32(nil, uint32(program())))
				ch.Close()
			})
		}
	}
}

func (f *Frontends) run(ctx context.Context, as login, command string, ch ssh.Channel, tty terminal) int {
	if f.Run != nil {
		return f.Run(as.account, command, ch)
	}
	cmd := exec.CommandContext(ctx, "/usr/bin/env", "--default-signal", "/bin/sh") // a test in the background ignores interrupts
	if command != "" {
		cmd.Args = append(cmd.Args, "-c", as.disk.mapCommand(command))
	}
	cmd.Dir = as.home
	cmd.Env = []string{"PATH=" + f.bin + ":/usr/bin:/bin", "LANG=C.UTF-8", "HOME=" + cmd.Dir, "USER=" + as.account, "TERM=" + tty.kind, "PS1=" + as.account + "@frontend:~$ "}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: tty.outer != nil}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	var input io.WriteCloser = tty.outer
	if tty.outer != nil {
		cmd.Stdin, cmd.Stdout, cmd.Stderr = tty.inner, tty.inner, tty.inner
	} else {
		cmd.Stdout, cmd.Stderr = ch, ch.Stderr()
		input, _ = cmd.StdinPipe() // or Start fails
	}
	if err := cmd.Start(); err != nil {
		return statusNotRun
	}
	go func() {
		_, _ = io.Copy(input, ch)
		input.Close()
	}()
	if tty.outer != nil {
		tty.inner.Close()
		_, _ = io.Copy(ch, tty.outer)
	}
	_ = cmd.Wait() // the status says it
	return cmd.ProcessState.ExitCode()
}

// terminal is a pseudo-terminal. Programs have its inner end.
type terminal struct {
	kind         string
	outer, inner *os.File
}

func openTerminal(kind string) (t terminal, err error) {
	t.kind = kind
	if t.outer, err = os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0); err != nil {
		return t, err
	}
	err = t.control(func(fd int) error {
		n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
		if err == nil {
			err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
		}
		if err == nil {
			t.inner, err = os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|syscall.O_NOCTTY, 0)
		}
		return err
	})
	return t, err
}

// control uses the descriptor of the outer end. File.Fd would make it block.
func (t *terminal) control(use func(fd int) error) error {
	raw, err := t.outer.SyscallConn()
	if err != nil {
		return err
	}
	if failed := raw.Control(func(fd uintptr) { err = use(int(fd)) }); failed != nil {
		return failed
	}
	return err
}

func (t *terminal) resize(size []byte) error {
	columns, rows := binary.BigEndian.Uint32(size), binary.BigEndian.Uint32(size[4:])
	return t.control(func(fd int) error {
		return unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Col: uint16(columns), Row: uint16(rows)})
	})
}

func (f *Frontends) serveFiles(as login, ch ssh.Channel) int {
	requests, passed := io.Pipe()
	defer requests.Close()
	go func() { passed.CloseWithError(f.passRequests(passed, ch, as)) }()
	server, err := sftp.NewServer(struct {
		io.Reader
		io.WriteCloser
	}{requests, ch}, sftp.WithServerWorkingDirectory(as.home), sftp.WithMaxTxPacket(readBytesMax))
	if err != nil || server.Serve() != nil {
		return 1
	}
	return 0
}

// passRequests copies SFTP requests. While the disk is full it spoils the handle of each write. It resolves
// the links of a real path, as OpenSSH does and this server does not.
func (f *Frontends) passRequests(to io.Writer, from io.Reader, as login) error {
	const write, realPath = 6, 16
	for {
		packet := make([]byte, 4)
		if _, err := io.ReadFull(from, packet); err != nil {
			return err
		}
		packet = append(packet, make([]byte, binary.BigEndian.Uint32(packet))...)
		if _, err := io.ReadFull(from, packet[4:]); err != nil {
			return err
		}
		if packet[4] == write && f.Full.Load() {
			packet[handleAt] = '-'
		}
		if packet[4] == realPath && !filepath.IsAbs(string(packet[handleAt:])) {
			if name, err := filepath.EvalSymlinks(filepath.Join(as.home, string(packet[handleAt:]))); err == nil {
				packet = append(packet[:handleAt-4], ssh.Marshal(struct{ Name string }{name})...)
				binary.BigEndian.PutUint32(packet, uint32(len(packet)-4))
			}
		}
		if packet[4] != realPath {
			packet = as.disk.mapRequest(packet)
		}
		if _, err := to.Write(packet); err != nil {
			return err
		}
	}
}
