// The script "record" adds this file to package fsm of a release. Each state machine then writes what it applies
// to a file of its own, one JSON value a line.

package fsm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// The release writes an older format while hosts of an earlier release are alive.
func init() {
	if format, err := strconv.Atoi(os.Getenv("RECORD_FORMAT")); err == nil {
		FormatReads = byte(format)
	}
}

// recordingsMax bounds the files of a test that makes thousands of state machines.
const recordingsMax = 400

var recordingCount atomic.Int64

func (f *FSM) beginRecording(snapshot []byte) {
	f.recording = nil
	n := recordingCount.Add(1)
	if n > recordingsMax {
		return
	}
	file, err := os.Create(fmt.Sprint(os.Getenv("RECORD_PREFIX"), " ", n))
	if err != nil {
		panic(err)
	}
	f.recording = file
	if err := json.NewEncoder(file).Encode(snapshot); err != nil {
		panic(err)
	}
}

func (f *FSM) ApplyBatch(logs []*raft.Log) []any {
	if f.Index() == 0 {
		f.beginRecording(nil)
	}
	results := f.releasedApplyBatch(logs)
	if f.recording == nil { // a dry run, for example
		return results
	}
	for _, l := range logs {
		if err := json.NewEncoder(f.recording).Encode(l); err != nil {
			panic(err)
		}
	}
	return results
}

func (f *FSM) Restore(rc io.ReadCloser) error {
	defer rc.Close()
	var snapshot bytes.Buffer
	if err := f.releasedRestore(io.NopCloser(io.TeeReader(rc, &snapshot))); err != nil {
		return err
	}
	f.beginRecording(snapshot.Bytes())
	return nil
}
