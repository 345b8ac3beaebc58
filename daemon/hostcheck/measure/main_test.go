package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"vcn/api"
)

func TestALinkIsMeasuredAndItsAnswerEnds_Slow(t *testing.T) {
	l, ended := must(net.Listen("tcp", "127.0.0.1:0")), make(chan struct{})
	go func() { answer(3, l); close(ended) }()
	defer func(out *os.File, args []string) { os.Stdout, os.Args = out, args }(os.Stdout, os.Args)
	os.Stdout, os.Args = must(os.Create(filepath.Join(t.TempDir(), "out"))), []string{"vcn-measure", "link", "3", l.Addr().String()}
	main()
	<-ended
	const ipPacketMax = 65535
	want := fmt.Sprintf(`^round-trips [1-9]\d*\nmtu %d\nnetwork [1-9]\d*\n$`, min(must(net.InterfaceByName("lo")).MTU, ipPacketMax))
	if got := must(os.ReadFile(os.Stdout.Name())); !regexp.MustCompile(want).Match(got) {
		t.Errorf("it has printed\n%s", got)
	}
}

func TestEachKindOfFigureIsMeasured_Slow(t *testing.T) {
	l, dir := must(net.Listen("tcp", "127.0.0.1:0")), t.TempDir()
	go sink(l)
	defer func(out *os.File, args []string) { os.Stdout, os.Args = out, args }(os.Stdout, os.Args)
	os.Stdout, os.Args = must(os.Create(filepath.Join(dir, "out"))), []string{"vcn-measure", "1", "8388608", filepath.Join(dir, "disk"), "2097152", l.Addr().String()}
	main()
	want := ""
	for _, kind := range []api.FigureKind{api.FigureProcessor, api.FigureMemory, api.FigureDiskWrite, api.FigureDiskRead, api.FigureNetwork} {
		want += fmt.Sprintln(kind, `[1-9]\d*`)
	}
	if got, size := must(os.ReadFile(os.Stdout.Name())), must(os.Stat(os.Args[3])).Size(); !regexp.MustCompile(want).Match(got) || size != 2*mib {
		t.Errorf("it has written %d bytes, and printed\n%s", size, got)
	}
}
