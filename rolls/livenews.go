package rolls

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// LiveFiles has the digest and the length of each file of a live part, by its path. The reload scripts are
// not among them.
type LiveFiles map[string]string

const (
	// tailSuffix ends the name of what is added to a file. See /usr/lib/vcn/live, which in base 1.3 looks for it
	// at most one directory below /etc.
	tailSuffix = ".vcn-tail"
	// tailAfterBytes is the length from which a file that only grows is not sent again.
	tailAfterBytes = 4 << 10
)

var tailPath = regexp.MustCompile(`^etc/([^/.][^/]*/)?[^/.][^/]*$`)

func liveSum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16]) + ":" + strconv.Itoa(len(data))
}

// ListLive returns the files of a tar that RenderLive has made.
func ListLive(live []byte) (LiveFiles, error) {
	files := LiveFiles{}
	return files, eachEntry(live, func(h *tar.Header, data []byte) error {
		if !strings.HasPrefix(h.Name, "etc/vcn/reload.d/") {
			files[h.Name] = liveSum(data)
		}
		return nil
	})
}

// TakesTails reports whether nodes of a recipe can add to a live file.
func (r Recipe) TakesTails() bool {
	return slices.ContainsFunc(r.Files(), func(f File) bool {
		return f.Path == "/usr/lib/vcn/live" && bytes.Contains(f.Content(), []byte(tailSuffix))
	})
}

// LiveNews returns a live part without the files that a node has: it leaves those alone. With tails, a long
// file that has only grown is replaced by its new end.
func LiveNews(live []byte, has LiveFiles, tails bool) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	err := eachEntry(live, func(h *tar.Header, data []byte) error {
		_, length, _ := strings.Cut(has[h.Name], ":")
		if n, err := strconv.Atoi(length); err == nil && n >= 0 && n <= len(data) && liveSum(data[:n]) == has[h.Name] {
			if n == len(data) {
				return nil
			}
			if tails && n >= tailAfterBytes && tailPath.MatchString(h.Name) {
				data = fmt.Appendf(nil, "%x\n%s", sha256.Sum256(data), data[n:])
				h.Name, h.Size = h.Name+tailSuffix, int64(len(data))
			}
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
