package snapshot

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"vcn/api"
)

// Format is the newest format of the file.
const Format = 1

const headerBytesMax = 64 << 10

// ErrDamaged: the file is cut off, altered or no snapshot.
var ErrDamaged = errors.New("it is no complete snapshot of vcn")

// Pack writes the state behind its description, of which it fills in what tells the file
// itself.
func Pack(about api.Snapshot, state func(io.Writer) error) ([]byte, error) {
	var body bytes.Buffer
	z := gzip.NewWriter(&body)
	if err := errors.Join(state(z), z.Close()); err != nil {
		return nil, fmt.Errorf("write snapshot: %w", err)
	}
	sum := sha256.Sum256(body.Bytes())
	about.Format, about.SizeBytes, about.SHA256 = Format, int64(body.Len()), hex.EncodeToString(sum[:])
	line, err := json.Marshal(about)
	if err != nil {
		return nil, fmt.Errorf("write snapshot: %w", err)
	}
	return append(append(line, '\n'), body.Bytes()...), nil
}

// About reads the description and nothing else.
func About(r io.Reader) (api.Snapshot, error) { return header(bufio.NewReader(r)) }

func header(r *bufio.Reader) (api.Snapshot, error) {
	var about api.Snapshot
	var line []byte
	var err error
	for b := byte(0); err == nil && b != '\n' && len(line) < headerBytesMax; {
		b, err = r.ReadByte()
		line = append(line, b)
	}
	if err != nil || json.Unmarshal(line, &about) != nil || about.Format == 0 {
		return about, ErrDamaged
	}
	if about.Format > Format {
		return about, fmt.Errorf("it has format %d, and this program reads %d: use that of vcn %s", about.Format, Format, about.Version)
	}
	return about, nil
}

// Open checks the whole file and returns its state. That of a sealed file is encrypted: see Unseal.
func Open(file []byte) (api.Snapshot, io.ReadCloser, error) {
	r := bufio.NewReader(bytes.NewReader(file))
	about, err := header(r)
	if err != nil {
		return about, nil, err
	}
	body, err := io.ReadAll(r)
	if err != nil {
		return about, nil, err
	}
	if sum := sha256.Sum256(body); int64(len(body)) != about.SizeBytes || hex.EncodeToString(sum[:]) != about.SHA256 {
		return about, nil, ErrDamaged
	}
	z, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return about, nil, ErrDamaged
	}
	return about, z, nil
}
