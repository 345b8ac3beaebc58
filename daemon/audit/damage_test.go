package audit

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
)

// damage closes a host's file, and changes it.
func (p *peer) damage(change func(file []byte) []byte) []byte {
	if err := p.store.db.Close(); err != nil {
		p.t.Fatal(err)
	}
	p.store.db = nil
	file, err := os.ReadFile(p.cfg.Path)
	if file = change(file); err == nil {
		err = os.WriteFile(p.cfg.Path, file, 0o600)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	return file
}

func TestADamagedFileIsKeptAndNamedAndThePeersFillANewOne(t *testing.T) {
	page := os.Getpagesize()
	for name, change := range map[string]func([]byte) []byte{
		"truncated": func(file []byte) []byte { return file[:3*page] },
		"empty":     func([]byte) []byte { return nil },
		"the headers of its pages": func(file []byte) []byte {
			for at := 2 * page; at < len(file); at += page {
				file[at] ^= 0x40
			}
			return file
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			group := newGroup(t, "a", "b")
			a := group["a"]
			a.note("before")
			damaged := a.damage(change)
			a.run()
			a.note("after")
			time.Sleep(time.Hour)
			aside, _ := filepath.Glob(a.cfg.Path + ".damaged-*") // the pattern is well formed
			if got := a.whats(api.AuditQuery{}); len(aside) != 1 || !strings.Contains(got, "before") || !strings.Contains(got, "after") {
				t.Fatalf("%s: the trail has %q, and %q is set aside", name, got, aside)
			}
			if kept, _ := os.ReadFile(aside[0]); !bytes.Equal(kept, damaged) || !strings.Contains(a.Warning(), aside[0]) {
				t.Errorf("%s: the file is not kept as it was, or the warning is %q", name, a.Warning())
			}
		})
	}
}

func TestADamagedEntryHidesNoOtherAndItsFileIsNamed(t *testing.T) {
	p := newGroup(t, "h")["h"]
	p.note("spoiled")
	p.note("sound")
	p.damage(func(file []byte) []byte { return bytes.ReplaceAll(file, []byte(`"spoiled"`), []byte(`#spoiled"`)) })
	if got := p.whats(api.AuditQuery{}); got != "sound" || !strings.Contains(p.Warning(), p.cfg.Path) {
		t.Errorf("the trail has %q, and the warning is %q", got, p.Warning())
	}
}
