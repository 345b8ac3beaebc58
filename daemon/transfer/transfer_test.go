package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"vcn/daemon/agent"
	"vcn/hostops"
	"vcn/internal/hostroute"
)

// source has the images "whole" and "broken", and the memory with ticket "t1".
type source struct{}

func (source) Get(_ context.Context, digest string) (hostops.Image, error) {
	if digest != "whole" && digest != "broken" {
		return hostops.Image{}, hostops.ErrNotFound
	}
	return hostops.Image{}, nil
}

func (source) Export(_ context.Context, digest string, bootOnly bool, w io.Writer) error {
	fmt.Fprint(w, digest, " ", bootOnly)
	if digest == "broken" {
		return errors.New("the disk fails")
	}
	return nil
}

// SendMemory echoes the answers, so it ends only if both directions are open at once.
func (source) SendMemory(ctx context.Context, ticket string, open func(context.Context) hostops.Outgoing) error {
	if ticket != "t1" {
		return agent.ErrNoOffer
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	link := open(ctx)
	_, err := io.Copy(link.Memory, link.Answers)
	return err
}

// muxFor returns a router that takes all requests for those of one host.
func muxFor(from hostroute.Sender) *hostroute.Mux {
	return hostroute.NewMux(func(*http.Request) (hostroute.Sender, bool) { return from, true })
}

func serve(t *testing.T) (f Fetcher, host string) { return serveFrom(t, source{}) }

func serveFrom(t *testing.T, images Images) (f Fetcher, host string) {
	mux := muxFor(hostroute.Sender{Host: "other"})
	Server{Images: images, Memories: source{}, Log: slog.New(slog.DiscardHandler)}.Register(mux)
	s := httptest.NewUnstartedServer(mux)
	s.EnableHTTP2 = true
	s.StartTLS()
	t.Cleanup(s.Close)
	return Fetcher{HTTPClient: func(string) *http.Client { return s.Client() }}, s.Listener.Addr().String()
}

func readAll(r io.ReadCloser, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	return string(b), err
}

func TestAnImageArrivesWholeOrWithAnError(t *testing.T) {
	f, host := serve(t)
	if got, err := readAll(f.Image(t.Context(), host, "whole", true)); err != nil || got != "whole true" {
		t.Errorf("got %q, %v", got, err)
	}
	if got, err := readAll(f.Image(t.Context(), host, "broken", false)); err == nil {
		t.Errorf("half an image passed for a whole one: %q", got)
	}
	if _, err := f.Image(t.Context(), host, "unknown", false); err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("an unknown image: %v", err)
	}
}

func TestMemoryFlowsWhileAnswersAreStillSent(t *testing.T) {
	f, host := serve(t)
	if _, err := f.Memory(t.Context(), host, "t2"); err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("an unknown ticket: %v", err)
	}
	link, err := f.Memory(t.Context(), host, "t1")
	if err != nil {
		t.Fatal(err)
	}
	defer link.Memory.Close()
	defer link.Answers.Close()
	got := make([]byte, 4)
	if _, err := link.Answers.Write([]byte("page")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(link.Memory, got); err != nil || string(got) != "page" {
		t.Errorf("got %q, %v", got, err)
	}
}

// slowSource sends an image until it is told to end.
type slowSource struct {
	source
	end chan struct{}
}

func (s slowSource) Export(_ context.Context, _ string, bootOnly bool, w io.Writer) error {
	if w.(http.Flusher).Flush(); !bootOnly {
		<-s.end
	}
	return nil
}

func TestHostSendsFewWholeImagesAtOnce(t *testing.T) {
	slow := slowSource{end: make(chan struct{})}
	f, host := serveFrom(t, slow)
	defer close(slow.end)
	var first io.ReadCloser
	for range sendsMax {
		var err error
		if first, err = f.Image(t.Context(), host, "whole", false); err != nil {
			t.Fatal(err)
		}
		defer first.Close()
	}
	if _, err := f.Image(t.Context(), host, "whole", false); !errors.Is(err, hostops.ErrBusy) {
		t.Errorf("one more: %v", err)
	}
	if _, err := readAll(f.Image(t.Context(), host, "whole", true)); err != nil {
		t.Errorf("its kernel meanwhile: %v", err)
	}
}
