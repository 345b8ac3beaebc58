package main

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// commandForward is the demo's own process that stays: it passes a port of localhost on to the hosts.
	// Browsers resolve all names below localhost by themselves, so web applications need no DNS.
	commandForward = "forward"
	usualPort      = "8443"
	dialTimeMax    = 2 * time.Second
)

func (d *demo) forwarderFile() string { return filepath.Join(d.dir, "forwarder.pid") }

// startForwarder starts the forwarder, and notes its address.
func (d *demo) startForwarder() error {
	l, err := net.Listen("tcp", "127.0.0.1:"+usualPort)
	if err != nil {
		l, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		return fmt.Errorf("listen for browsers: %w", err)
	}
	defer l.Close()
	d.local = fmt.Sprint("localhost:", l.Addr().(*net.TCPAddr).Port)
	socket, err := l.(*net.TCPListener).File()
	if err != nil {
		return fmt.Errorf("listen for browsers: %w", err)
	}
	defer socket.Close()
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("start forwarder: %w", err)
	}
	cmd := exec.Command(self, "-dir", d.dir, commandForward)
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{socket}, &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start forwarder: %w", err)
	}
	return os.WriteFile(d.forwarderFile(), []byte(strconv.Itoa(cmd.Process.Pid)), 0o600)
}

// stopForwarder ends the forwarder, unless another process has its number by now.
func (d *demo) stopForwarder() error {
	text, _ := os.ReadFile(d.forwarderFile()) // none may have been started
	pid, _ := strconv.Atoi(string(text))
	args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if strings.HasSuffix(string(args), "\x00"+d.dir+"\x00"+commandForward+"\x00") {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("end forwarder: %w", err)
		}
	}
	return os.RemoveAll(d.forwarderFile())
}

// forward serves the listener that startForwarder has handed over.
func (d *demo) forward() error {
	l, err := net.FileListener(os.NewFile(3, "listener"))
	for err == nil {
		var browser net.Conn
		if browser, err = l.Accept(); err == nil {
			go d.passOn(browser)
		}
	}
	return err
}

// passOn connects a browser to the first host that answers. TLS ends at that host.
func (d *demo) passOn(browser net.Conn) {
	defer browser.Close()
	for _, h := range d.bed.Hosts {
		host, err := net.DialTimeout("tcp", h.API(), dialTimeMax)
		if err != nil {
			continue
		}
		go func() {
			_, _ = io.Copy(host, browser) // either side may hang up
			host.Close()
		}()
		_, _ = io.Copy(browser, host)
		return
	}
}

// keyPin returns the hash by which Chromium knows the key of a certificate in PEM.
func keyPin(certificate string) (string, error) {
	block, _ := pem.Decode([]byte(certificate))
	if block == nil {
		return "", errors.New("read the hosts' CA: it is not in PEM")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", fmt.Errorf("read the hosts' CA: %w", err)
	}
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return base64.StdEncoding.EncodeToString(sum[:]), nil
}
