package spellings

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"maps"
	"os"
	"slices"
	"testing"
)

// entry is one line of a recording, which is JSON Lines in gzip.
type entry struct {
	Case
	Reading Reading `json:"reading,omitempty"`
}

// Record generates the cases for a program, and writes those that it accepts to a file with an absolute path.
func Record(t *testing.T, p Program, path string) {
	var packed bytes.Buffer
	zip, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	must(t, err)
	r := newReader(t, p)
	cases := append(r.flagCases(), peopleCases()...)
	for _, name := range slices.Sorted(maps.Keys(p.FileTypes)) {
		more, _ := r.fileCases(name)
		cases = append(cases, more...)
	}
	tried := map[string]bool{}
	for _, c := range cases {
		if tried[c.String()] {
			continue
		}
		tried[c.String()] = true
		if reading, err := r.read(c); err == nil {
			must(t, json.NewEncoder(zip).Encode(entry{c, reading}))
		}
	}
	t.Logf("tried %d cases", len(tried))
	must(t, zip.Close())
	must(t, os.WriteFile(path, packed.Bytes(), 0o644))
}

func readRecording(t *testing.T, path string) (entries []entry) {
	file, err := os.Open(path)
	must(t, err)
	defer file.Close()
	zip, err := gzip.NewReader(file)
	must(t, err)
	lines := json.NewDecoder(zip)
	for {
		var e entry
		err := lines.Decode(&e)
		if err == io.EOF && len(entries) > 0 {
			return entries
		}
		if err != nil {
			t.Fatalf("read %s: %v", path, err)
		}
		entries = append(entries, e)
	}
}
