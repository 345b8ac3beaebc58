// Package pinned computes the digest of a state as the file "golden" has it. The script "verify" builds it in the trees
// of earlier releases, so it imports nothing of vcn.
package pinned

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
)

// StateDigest returns the digest of a snapshot without the messages of its events.
func StateDigest(snapshot []byte) ([]byte, error) {
	sum, inEvents := sha256.New(), false
	lines := bytes.Split(bytes.TrimSpace(snapshot), []byte("\n"))
	for _, line := range lines[:len(lines)-1] { // the last line is the checksum of the others
		if bytes.HasPrefix(line, []byte(`{"Table":`)) {
			inEvents = bytes.HasPrefix(line, []byte(`{"Table":"events"`))
		} else if inEvents {
			var err error
			if line, err = withoutMessage(line); err != nil {
				return nil, err
			}
		}
		sum.Write(line)
	}
	return sum.Sum(nil), nil
}

func withoutMessage(event []byte) ([]byte, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(event, &fields); err != nil {
		return nil, err
	}
	delete(fields, "Message")
	delete(fields, "Data")
	return json.Marshal(fields)
}
