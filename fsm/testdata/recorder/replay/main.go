// Command replay applies pinned logs with the state machine of the tree that it is built in, and prints
// their results as the file "golden" has them. The script "verify" builds it in the tree of a release.
package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/gob"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"

	"github.com/hashicorp/raft"

	"vcn/fsm"
	"vcn/fsm/testdata/recorder/pinned"
)

type recording struct {
	Name     string
	Snapshot []byte
	Entries  []*raft.Log
}

func main() {
	packed, err := gzip.NewReader(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	var all []recording
	if err := gob.NewDecoder(packed).Decode(&all); err != nil {
		log.Fatal(err)
	}
	for _, r := range all {
		if err := replay(r); err != nil {
			log.Fatalf("%s: %v", r.Name, err)
		}
	}
}

func replay(r recording) error {
	f := fsm.New(slog.New(slog.DiscardHandler))
	if r.Snapshot != nil {
		if err := f.Restore(io.NopCloser(bytes.NewReader(r.Snapshot))); err != nil {
			return err
		}
	}
	refused := sha256.New()
	for _, l := range r.Entries {
		if res, ok := f.Apply(l).(fsm.Result); ok && res.Err != nil {
			fmt.Fprintln(refused, l.Index)
		}
	}
	var saved bytes.Buffer
	if err := f.View().WriteSnapshot(&saved); err != nil {
		return err
	}
	state, err := pinned.StateDigest(saved.Bytes())
	if err != nil {
		return err
	}
	fmt.Printf("%s: %d entries, refused %.8x, state %.8x\n", r.Name, len(r.Entries), refused.Sum(nil), state)
	return nil
}
