package bootdisk

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

func with(disk []byte, at int, text string) []byte {
	disk = bytes.Clone(disk)
	copy(disk[at:], text)
	return disk
}

func inspect(disk []byte) (hostops.Loaders, error) {
	return Inspect(bytes.NewReader(disk), int64(len(disk)))
}

func withLoader(name string) []byte {
	return bytes.Replace(hosttest.UEFIDisk(), []byte("BOOTX64 "), []byte(name), 1)
}

func TestADiskBootsByTheFirmwareThatItHasALoaderFor(t *testing.T) {
	uefi := hosttest.UEFIDisk()
	for name, c := range map[string]struct {
		disk       []byte
		bios, uefi bool
	}{
		"one sector":                   {hosttest.RawDisk(512), true, false},
		"ext4 with its own loader":     {with(hosttest.RawDisk(4096), 1080, "\x53\xef"), true, false},
		"both":                         {with(uefi, 0, "\xeb\x63"), true, true},
		"an unused partition for UEFI": {with(withLoader("README  "), 0, "\xeb\x63"), true, false},
		"parted's code beside UEFI":    {with(uefi, 0, partedCode), false, true},
		"UEFI without a GPT":           {with(uefi, 450, "\xef\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00"), false, true},
		"UEFI for two processors":      {with(uefi, 2048, "BOOTIA32EFI"), false, true},
	} {
		if got, err := inspect(c.disk); err != nil || got != (hostops.Loaders{BIOS: c.bios, UEFI: c.uefi}) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestAWrongFileIsCalledWhatItIs(t *testing.T) {
	blank, bios := make([]byte, HeadBytes), hosttest.RawDisk(HeadBytes)
	for words, file := range map[string][]byte{
		"an ISO": with(bios, 32768, "\x01CD001"), "kernel": with(bios, 514, "HdrS"), "sectors of 4096": with(bios, 4096, gptMagic),
		"OVA": with(blank, 257, "ustar"), "ext4": with(blank, 1080, "\x53\xef"), "no disk with a boot loader": blank,
		"empty": nil, "web page": []byte("\n<!DOCTYPE html>404"), "is text": []byte(`<?xml version="1.0"?><Error>`),
		"for ARM": withLoader("BOOTAA64"), "lacks EFI/BOOT": withLoader("GRUBX64 "), "cut off": hosttest.UEFIDisk()[:3072],
	} {
		var refused *hostops.DiskError
		if _, err := inspect(file); !errors.As(err, &refused) || !strings.Contains(refused.Why, words) || refused.Next == "" {
			t.Errorf("the error is %v, want a refusal with %q", err, words)
		}
	}
}

func TestADamagedTableIsTakenOrRefused(t *testing.T) {
	disk := hosttest.UEFIDisk()
	for at := 440; at < 1100; at += 2 {
		for _, file := range [][]byte{disk[:at], with(disk, at, strings.Repeat("\xff", 8))} {
			var refused *hostops.DiskError
			if _, err := inspect(file); err != nil && !errors.As(err, &refused) {
				t.Errorf("at byte %d: %v", at, err)
			}
		}
	}
}
