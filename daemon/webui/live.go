package webui

import (
	"bytes"
	"context"
	"net/http"
	"time"

	"vcn/api/client"
)

const (
	// followWait is how long a stream waits for something to happen before it looks again:
	// what a page says of the time that is left must not grow old.
	followWait = 20 * time.Second
	// streamLife bounds a stream. Browsers connect again by themselves.
	streamLife = time.Hour
	// followPause keeps a busy cluster from being drawn more often than people can see.
	followPause = 300 * time.Millisecond
)

// follower waits until something may have changed after index. It returns the next index.
type follower func(ctx context.Context, r *http.Request, v *visit, index uint64) (uint64, error)

// followEvents follows everything that the visitor may see.
func followEvents(ctx context.Context, _ *http.Request, v *visit, index uint64) (uint64, error) {
	if index == 0 { // not from the first event of all
		events, err := v.FindEvents(ctx, client.EventFilter{Last: 1})
		return events.Index, err
	}
	events, err := v.Events(ctx, "", index, followWait)
	return events.Index, err
}

// followed serves a page at /NAME whose part "live" follows events.
func (s *Server) followed(mux *http.ServeMux, name, title string, data func(*http.Request, *visit) (any, error)) {
	mux.HandleFunc("GET /"+name, s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		body, err := data(r, v)
		if err != nil {
			return err
		}
		return s.show(w, v, name, title, name, body)
	}))
	mux.HandleFunc("GET /live/"+name, s.live(name, data, followEvents))
}

// live makes a handler that sends the part "live" of a page, and sends it again whenever it
// has changed.
func (s *Server) live(page string, data func(*http.Request, *visit) (any, error), follow follower) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, err := s.visitOf(r)
		if lacksLogin(err) { // the browser asks again, so the page recovers after a login in another tab
			w.Header().Set("Content-Type", "text/event-stream")
			w.Write([]byte("retry: 5000\nevent: expired\ndata:\n\n"))
			return
		}
		if err != nil {
			s.showError(w, r, v, err)
			return
		}
		release, err := s.openPages.TryAcquire(v.share(), pageBytes)
		if err != nil { // an error status would make the browser give up
			w.Header().Set("Content-Type", "text/event-stream")
			w.Write([]byte("retry: 5000\n\n"))
			return
		}
		defer release()
		ctx, cancel := context.WithTimeout(r.Context(), streamLife)
		defer cancel()
		defer context.AfterFunc(s.streams, cancel)()
		r = r.WithContext(ctx)
		w.Header().Set("Content-Type", "text/event-stream")
		w.Header().Set("X-Accel-Buffering", "no") // nginx would collect events until its buffer is full
		out := http.NewResponseController(w)
		var index uint64
		var sent []byte
		for ctx.Err() == nil {
			body, err := data(r, v)
			if err != nil {
				return // the browser connects again, and sees what is wrong
			}
			if v.stale.answer.Load() != nil {
				w.Write([]byte("retry: 5000\nevent: stale\ndata:\n\n"))
				return
			}
			text, err := s.part(page, "live", view{Who: v, Zone: v.Zone, Now: v.Now, Body: body})
			if err != nil {
				s.cfg.Log.Error("cannot render live part", "page", page, "err", err)
				return
			}
			message := []byte(":\n\n") // a comment: proxies end a stream that stays silent
			if !bytes.Equal(text, sent) {
				sent, message = text, event(text)
			}
			if _, err := w.Write(message); err != nil || out.Flush() != nil {
				return
			}
			if index, err = follow(ctx, r, v, index); err != nil {
				return
			}
			select {
			case <-ctx.Done():
			case <-time.After(followPause):
			}
			v.Now = s.cfg.Now()
		}
	}
}

// event is a message of an event stream.
func event(text []byte) []byte {
	var b bytes.Buffer
	for line := range bytes.Lines(text) {
		b.WriteString("data: ")
		b.Write(bytes.TrimRight(line, "\r\n"))
		b.WriteByte('\n')
	}
	b.WriteByte('\n')
	return b.Bytes()
}
