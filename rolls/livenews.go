package rolls

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
)

// LiveFiles has a digest of each file of a live part, by its path. The reload scripts are not among them.
type LiveFiles map[string]string

// ListLive returns the files of a tar that RenderLive has made.
func ListLive(live []byte) (LiveFiles, error) {
	files := LiveFiles{}
	return files, eachEntry(live, func(h *tar.Header, data []byte) error {
		if !strings.HasPrefix(h.Name, "etc/vcn/reload.d/") {
			sum := sha256.Sum256(data)
			files[h.Name] = hex.EncodeToString(sum[:16])
		}
		return nil
	})
}

// LiveWithout returns a live part without some of its files. A node leaves files alone that are not in a
// live part.
func LiveWithout(live []byte, files LiveFiles) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	err := eachEntry(live, func(h *tar.Header, data []byte) error {
		if _, left := files[h.Name]; left {
			return nil
		}
		if err := w.WriteHeader(h); err != nil {
			return err
		}
		_, err := w.Write(data)
		return err
	})
	if err == nil {
		err = w.Close()
	}
	return out.Bytes(), err
}

func eachEntry(tarball []byte, visit func(*tar.Header, []byte) error) error {
	r := tar.NewReader(bytes.NewReader(tarball))
	for {
		h, err := r.Next()
		if err == io.EOF {
			return nil
		}
		var data []byte
		if err == nil {
			data, err = io.ReadAll(r)
		}
		if err == nil {
			err = visit(h, data)
		}
		if err != nil {
			return fmt.Errorf("read live part: %w", err)
		}
	}
}
