package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"vcn/internal/imagestream"
)

const (
	installPort       = 612 // as in the roll netboot
	installPause      = time.Second
	installSilenceMax = 2 * time.Minute
)

// install fills an empty disk with the image that the frontend serves. It tries until that is done,
// because the frontend may still boot. option is IMAGE,MAC,CIDR,FRONTEND, or empty on a cloned disk.
func install(option string) error {
	if option == "" {
		return nil
	}
	image, card, _ := strings.Cut(option, ",")
	links, err := parseNet(strings.ReplaceAll(card, ",", " "))
	if err != nil || len(links) != 1 || !links[0].gateway.IsValid() {
		return fmt.Errorf("vcn.install: %q: want IMAGE,MAC,CIDR,FRONTEND", option)
	}
	size, empty, err := lookAtDisk(rootDevice)
	if err != nil || !empty {
		return err
	}
	frontend := netip.AddrPortFrom(links[0].gateway, installPort)
	links[0].gateway = netip.Addr{} // the seed's route comes later, and cannot be added twice
	if err := configureNet(links); err != nil {
		return err
	}
	// The page cache would only copy each byte once more.
	disk, err := os.OpenFile(rootDevice, os.O_WRONLY|syscall.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer disk.Close()
	for said := ""; ; time.Sleep(installPause) {
		began := time.Now()
		err := fetch(frontend, image, func(stream io.Reader) error {
			waiting("the frontend sends the image")
			began, said = time.Now(), ""
			return imagestream.WriteRoot(disk, size, stream)
		})
		if err == nil {
			say("installed from the frontend in %.1f s", time.Since(began).Seconds())
			return nil
		}
		if err.Error() != said {
			said = err.Error()
			waiting(said)
		}
	}
}

// waiting writes a line that the host shows as the node's message.
func waiting(why string) {
	_ = os.WriteFile("/dev/kmsg", []byte("<2>vcn: waiting for its installation: "+why+"\n"), 0)
}

// lookAtDisk returns the size of a disk, and whether nothing is installed on it.
func lookAtDisk(device string) (size int64, empty bool, err error) {
	f, err := os.Open(device)
	if err != nil {
		return 0, false, err
	}
	defer f.Close()
	head := make([]byte, imagestream.HeadBytes)
	if _, err := io.ReadFull(f, head); err != nil {
		return 0, false, err
	}
	size, err = f.Seek(0, io.SeekEnd)
	return size, bytes.Equal(head, make([]byte, len(head))), err
}

// fetch asks the frontend for an image, and hands the stream to use. Package net would double the size
// of the initrd.
func fetch(from netip.AddrPort, image string, use func(io.Reader) error) error {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	conn := os.NewFile(uintptr(fd), "frontend")
	defer conn.Close()
	limit := syscall.NsecToTimeval(int64(installSilenceMax))
	if err := syscall.SetsockoptTimeval(fd, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &limit); err != nil {
		return err
	}
	if err := syscall.Connect(fd, &syscall.SockaddrInet4{Addr: from.Addr().As4(), Port: int(from.Port())}); err != nil {
		return fmt.Errorf("the frontend does not answer: %w", err)
	}
	_, sent := conn.WriteString(image + "\n")
	in := bufio.NewReader(conn)
	answer, err := in.ReadSlice('\n')
	switch {
	case sent != nil || err != nil: // systemd closes connections beyond its limit
		return errors.New("the frontend is busy with other workers")
	case string(answer) != "ok\n":
		return errors.New(strings.TrimSpace(string(answer)))
	}
	return use(in)
}
