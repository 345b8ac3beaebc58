package files

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"vcn/api"
)

const idBytes = 16

// IsUploadID reports whether a text has the form of an upload's id.
func IsUploadID(text string) bool {
	return len(text) == 2*idBytes && strings.Trim(text, "0123456789abcdef") == ""
}

// NewUpload asks for an upload.
type NewUpload struct {
	Account, Path         string
	SizeBytes             int64
	Replace, MakesFolders bool
	// Key identifies the content. A request with the same key, path and size finds the same upload. It may be empty.
	Key      string
	Metadata string // is only kept
}

func (n NewUpload) id() string {
	if n.Key == "" {
		n.Key = rand.Text()
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d %q", n.Account, n.Path, n.SizeBytes, n.Key))
	return hex.EncodeToString(sum[:idBytes])
}

// Upload is an upload that one request has open. Other requests may have it open too, also on other hosts. Of those
// that append at the same offset, all but the first get ErrOvertaken.
type Upload struct {
	api.FileUpload
	Metadata string
	run      *run
}

// CreateUpload begins an upload, or finds the one with its key. With ErrFull, the result has the offset so far.
func (p Program) CreateUpload(ctx context.Context, n NewUpload) (Upload, error) {
	flag := map[bool]string{false: "0", true: "1"}
	return p.openUpload(ctx, "create", n.id(), strconv.FormatInt(n.SizeBytes, 10), flag[n.Replace], n.Path, n.Metadata, flag[n.MakesFolders])
}

// OpenUpload opens an upload that has begun. If all of it has arrived, the file has its name afterwards.
func (p Program) OpenUpload(ctx context.Context, id string) (Upload, error) {
	return p.openUpload(ctx, "resume", id)
}

func (p Program) openUpload(ctx context.Context, operation, id string, more ...string) (Upload, error) {
	r, err := p.start(ctx, append([]string{operation, id}, more...)...)
	if err != nil {
		return Upload{}, err
	}
	a, err := r.expect("upload")
	if err == nil && a.texts[0] != id {
		err = ErrBroken
	}
	if err != nil {
		r.close()
		return Upload{FileUpload: api.FileUpload{OffsetBytes: a.numbers[0]}}, err
	}
	return Upload{a.upload(), a.texts[2], r}, nil
}

// DiscardUpload deletes what has arrived of an upload. The file of a finished one stays.
func (p Program) DiscardUpload(ctx context.Context, id string) error {
	_, err := p.ask(ctx, "done", "discard", id)
	return err
}

func (a answer) upload() api.FileUpload {
	const yearTenThousand = 253402300800 // JSON has no later time
	u := api.FileUpload{ID: a.texts[0], Path: strings.ToValidUTF8(a.texts[1], "\uFFFD"), SizeBytes: a.numbers[0], OffsetBytes: min(a.numbers[1], a.numbers[0])}
	if expires := a.numbers[2]; expires > 0 && expires < yearTenThousand {
		u.Expires = time.Unix(expires, 0).UTC()
	}
	return u
}

// MissingBytes returns how much has not arrived yet.
func (u Upload) MissingBytes() int64 { return u.SizeBytes - u.OffsetBytes }

// Append adds content at the upload's offset, up to its size, and gives a whole file its name. It can be called once.
// The offset afterwards counts only bytes that are on the disk.
// An error of content is returned as it is, and what came before it is kept.
func (u *Upload) Append(content io.Reader) error {
	_, failed := io.CopyBuffer(u.run, io.LimitReader(content, u.MissingBytes()), make([]byte, PartBytes))
	_ = u.run.channel.CloseWrite() // the missing answer tells of a failure
	a, err := u.run.expect("upload")
	if err == nil {
		now := a.upload()
		u.OffsetBytes, u.Expires = now.OffsetBytes, now.Expires
	}
	if failed == nil || errors.Is(failed, ErrBroken) && err != nil { // the program has said why it reads no more
		return err
	}
	return failed
}

// Close ends this request's work on the upload.
func (u Upload) Close() { u.run.close() }
