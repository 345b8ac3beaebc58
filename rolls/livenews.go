package rolls

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
	"vcn/rolls/guestapi"
)

// LiveFiles has the digest and the length of each file of a live part, by its path. The reload scripts are
// not among them.
type LiveFiles map[string]string

// tailAfterBytes is the length from which a file that only grows is not sent again.
const tailAfterBytes = 4 << 10

// basesWithTails take the end of a file, and are older than abilities.
var basesWithTails = []string{"base@1.3", "base@1.4"}

// tailPath matches the files whose end may be sent. base@1.3 looks for ends at most one directory below /etc.
var tailPath = lazyregexp.New(`^etc/([^/.][^/]*/)?[^/.][^/]*$`)

func liveSum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16]) + ":" + strconv.Itoa(len(data))
}

// ListLive returns the files of a tar that RenderLive has made.
func ListLive(live []byte) (LiveFiles, error) {
	files := LiveFiles{}
	return files, eachEntry(live, func(h *tar.Header, data []byte) error {
		if !strings.HasPrefix(h.Name, guestapi.ReloadDir) {
			files[h.Name] = liveSum(data)
		}
		return nil
	})
}

// TakesTails reports whether nodes of a recipe can add to a live file.
func (r Recipe) TakesTails() bool {
	takesTails := func(roll *Roll) bool { return roll.builtin && slices.Contains(basesWithTails, roll.ID()) }
	return slices.Contains(r.Abilities(), guestapi.Live) || slices.ContainsFunc(r.Rolls, takesTails)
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
				data = guestapi.EncodeTail(data, n)
				h.Name, h.Size = h.Name+guestapi.TailSuffix, int64(len(data))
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
