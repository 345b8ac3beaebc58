package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"vcn/daemon/agent"
	"vcn/internal/hostroute"
)

// pathDisk is where hosts reach the disks of transfers: {keeper}/{volume}/{try}. GET reads an original, and
// POST flushes a copy. The keeper is the host that is asked, or a shared store whose work that host does.
const pathDisk = "/internal/disks/"

// Disks is the agent of a storage host or of a shared store.
type Disks interface {
	TransferParties(volume string, try uint64) (target, user string)
	SendDisk(ctx context.Context, volume string, try uint64, open func() io.Writer) error
	FlushCopy(ctx context.Context, volume string, try uint64) (epoch string, err error)
}

// Disk opens the original of a transfer.
func (f Fetcher) Disk(ctx context.Context, keeper, volume string, try uint64) (io.ReadCloser, error) {
	return f.askDisk(ctx, http.MethodGet, keeper, volume, try)
}

// FlushCopy has the target of a transfer flush a copy.
func (f Fetcher) FlushCopy(ctx context.Context, keeper, volume string, try uint64) (epoch string, err error) {
	body, err := f.askDisk(ctx, http.MethodPost, keeper, volume, try)
	if err != nil {
		return "", err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, wordsBytesMax))
	return string(text), err
}

const wordsBytesMax = 512

func (f Fetcher) askDisk(ctx context.Context, method, keeper, volume string, try uint64) (io.ReadCloser, error) {
	host := f.HostOf(keeper)
	req, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("https://%s%s%s/%s/%d", host, pathDisk, keeper, volume, try), nil)
	if err != nil {
		return nil, err
	}
	res, err := f.HTTPClient(host).Do(req)
	if err != nil {
		return nil, fmt.Errorf("ask the other host: %w", errors.Unwrap(err))
	}
	if res.StatusCode != http.StatusOK {
		defer res.Body.Close()
		why, _ := io.ReadAll(io.LimitReader(res.Body, wordsBytesMax))
		return nil, fmt.Errorf("the other host answers: %s", strings.TrimSpace(string(why)))
	}
	return res.Body, nil
}

// takesPart reports whether the sender has the part in a try that its request needs: the target reads the original,
// and the node's host flushes the copy. Raft peers do the work of a shared store.
func takesPart(r *http.Request, disks Disks, volume string, try uint64) bool {
	from := hostroute.SenderOf(r.Context())
	if from.Peer {
		return true
	}
	target, user := disks.TransferParties(volume, try)
	if r.Method == http.MethodPost {
		return from.Host == user
	}
	return from.Host == target
}

func (s Server) serveDisk(w http.ResponseWriter, r *http.Request) {
	disks, volume := s.Disks(r.PathValue("keeper")), r.PathValue("volume")
	try, err := strconv.ParseUint(r.PathValue("try"), 10, 64)
	if err != nil || disks == nil || !takesPart(r, disks, volume, try) {
		http.Error(w, agent.ErrNoTransfer.Error(), http.StatusForbidden) // the try may not have reached this host yet
		return
	}
	begun := false
	if r.Method == http.MethodPost {
		var epoch string
		if epoch, err = disks.FlushCopy(r.Context(), volume, try); err == nil {
			_, _ = io.WriteString(w, epoch) // the other host sees it if this fails
		}
	} else {
		err = disks.SendDisk(r.Context(), volume, try, func() io.Writer {
			begun = true
			w.Header().Set("Content-Type", "application/octet-stream")
			_ = http.NewResponseController(w).Flush() // a large hole may come first
			return w
		})
	}
	if err != nil && begun { // the other host misses the end of the stream
		s.Log.Warn("cannot send a disk", "volume", volume, "err", err)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
	}
}
