package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"vcn/hostops"
)

// pathImage is where hosts fetch images from each other: GET {digest}?boot=true.
const pathImage = "/internal/images/"

// imageSilenceMax is how long an image stream may take in all.
const imageSilenceMax = 30 * time.Minute

// A host sends few whole images at once, and refuses further requests. Those who were refused turn to the
// hosts that have just got the image. So the number of hosts that have it triples with each transfer.
const (
	sendsMax = 2
	// sendTurnMax is how long a slow receiver may keep others waiting.
	sendTurnMax = 2 * time.Minute
)

// Image opens an image at another host.
func (f Fetcher) Image(ctx context.Context, host, digest string, bootOnly bool) (io.ReadCloser, error) {
	ctx, cancel := context.WithTimeout(ctx, imageSilenceMax)
	u := "https://" + host + pathImage + url.PathEscape(digest) + "?boot=" + strconv.FormatBool(bootOnly)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u, nil)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("ask for image: %w", err)
	}
	res, err := f.HTTPClient(host).Do(req)
	if err != nil {
		cancel()
		return nil, fmt.Errorf("ask for image: %w", err)
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		cancel()
		if res.StatusCode == http.StatusServiceUnavailable {
			return nil, fmt.Errorf("ask for image: host %s: %w", host, hostops.ErrBusy)
		}
		return nil, fmt.Errorf("ask for image: host %s answered %s", host, res.Status)
	}
	return imageReader{res.Body, cancel}, nil
}

// imageReader is a body that also releases what was made for it.
type imageReader struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (r imageReader) Close() error {
	defer r.cancel()
	return r.ReadCloser.Close()
}

// serveImage streams an image of this host's to another. A failure in the
// middle breaks the connection, so that no one takes half an image for a whole.
func (s Server) serveImage(w http.ResponseWriter, r *http.Request) {
	boot, err := strconv.ParseBool(r.URL.Query().Get("boot"))
	if err != nil {
		http.Error(w, "boot: want true or false", http.StatusBadRequest)
		return
	}
	digest := r.PathValue("digest")
	if _, err := s.Images.Get(r.Context(), digest); err != nil {
		status := http.StatusInternalServerError
		if errors.Is(err, hostops.ErrNotFound) {
			status = http.StatusNotFound
		}
		http.Error(w, err.Error(), status)
		return
	}
	if !boot {
		select {
		case s.sends <- struct{}{}:
		default:
			http.Error(w, "this host sends images to others", http.StatusServiceUnavailable)
			return
		}
		end := sync.OnceFunc(func() { <-s.sends })
		defer end()
		defer time.AfterFunc(sendTurnMax, end).Stop()
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	if err := s.Images.Export(r.Context(), digest, boot, w); err != nil {
		s.Log.Warn("cannot send image", "digest", digest, "err", err)
		panic(http.ErrAbortHandler)
	}
}
