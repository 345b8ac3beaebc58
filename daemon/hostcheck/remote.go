package hostcheck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"vcn/internal/hostroute"
	"vcn/internal/plaintext"
)

const (
	pathPrefix   = "/internal/check/"
	bodyBytesMax = 1 << 20
	textBytesMax = 400
	helloTimeMax = 20 * time.Second
	callTimeMax  = 2 * time.Minute
	jobTimeMax   = 5 * time.Minute
)

// call is something that the leader asks of a host.
type call[In, Out any] struct {
	name    string
	timeMax time.Duration
}

type none struct{}

// ask returns a host's answer.
func (k call[In, Out]) ask(ctx context.Context, c *Checker, host string, in In) (Out, error) {
	out, release, err := k.hold(ctx, c, host, in)
	release()
	return out, err
}

// try returns only whether the host has succeeded.
func (k call[In, Out]) try(ctx context.Context, c *Checker, host string, in In) error {
	_, err := k.ask(ctx, c, host, in)
	return err
}

// hold returns a host's answer. What the host has opened for it stays open until release.
func (k call[In, Out]) hold(ctx context.Context, c *Checker, host string, in In) (out Out, release func(), err error) {
	ctx, release = context.WithTimeout(ctx, k.timeMax)
	body, _ := json.Marshal(in) // it is plain data
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+host+pathPrefix+k.name, bytes.NewReader(body))
	if err != nil {
		return out, release, err
	}
	res, err := c.HTTPClient(host).Do(req)
	if err != nil {
		return out, release, fmt.Errorf("no answer: %w", errors.Unwrap(err))
	}
	context.AfterFunc(ctx, func() { res.Body.Close() })
	if res.StatusCode == http.StatusOK {
		return out, release, json.NewDecoder(io.LimitReader(res.Body, bodyBytesMax)).Decode(&out)
	}
	text, _ := io.ReadAll(io.LimitReader(res.Body, bodyBytesMax)) // a part says enough
	return out, release, errors.New(oneLine(string(text)))
}

// serve answers the call. The context of do lasts until the leader releases the answer, or is gone.
func (k call[In, Out]) serve(mux *hostroute.Mux, do func(context.Context, In) (Out, error)) {
	mux.Handle("POST "+pathPrefix+k.name, hostroute.Leader, func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), k.timeMax)
		defer cancel()
		var in In
		var out Out
		err := json.NewDecoder(io.LimitReader(r.Body, bodyBytesMax)).Decode(&in)
		if err == nil {
			out, err = do(ctx, in)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		} else if json.NewEncoder(w).Encode(out) == nil && http.NewResponseController(w).Flush() == nil {
			<-ctx.Done()
		}
	})
}

func oneLine(text string) string {
	return plaintext.Clip(strings.Join(strings.Fields(strings.ReplaceAll(strings.TrimSpace(text), "\n", "; ")), " "), textBytesMax, "…")
}
