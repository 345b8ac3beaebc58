package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/internal/pause"
)

const (
	stateBytesMax  = 1 << 20 // of a TerminalState: text is up to six times as long in JSON
	sendTimeMax    = 30 * time.Second
	pingEach       = 20 * time.Second
	sendGrace      = 2 * time.Second
	farewellLength = 120 // bytes: more do not fit into a websocket's last frame
)

// farewell says why a terminal ends. It goes to the browser or program as it is.
func farewell(code websocket.StatusCode, why string) websocket.CloseError {
	for len(why) > farewellLength {
		r := []rune(why)
		why = string(r[:len(r)-1])
	}
	return websocket.CloseError{Code: code, Reason: why}
}

// forSending returns a context for one message. It ends a moment after ctx: to end it while a
// message is being sent breaks the connection, and the farewell could not follow.
func forSending(ctx context.Context) (context.Context, context.CancelFunc) {
	sending, cancel := context.WithTimeout(context.WithoutCancel(ctx), sendTimeMax)
	unhook := context.AfterFunc(ctx, func() {
		pause.For(sending, sendGrace)
		cancel()
	})
	return sending, func() { unhook(); cancel() }
}

// speaker is the part of a Terminal that talk sends to a websocket.
type speaker interface {
	Next(ctx context.Context) (written []byte, state *api.TerminalState, err error)
}

// hearer takes a message from a websocket. An error ends the talk.
type hearer func(ctx context.Context, kind websocket.MessageType, b []byte) error

// talk carries messages between a websocket and a seat until one of them ends, or ctx does.
func talk(ctx context.Context, ws *websocket.Conn, seat speaker, hear hearer) {
	speaking, end := context.WithCancelCause(ctx)
	defer end(nil)
	// The farewell has to go out before reading stops, which breaks the connection.
	reading, stop := context.WithCancel(context.WithoutCancel(ctx))
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		end(listen(reading, ws, hear))
	}()
	go func() {
		for pause.For(speaking, pingEach) {
			late, cancel := forSending(speaking)
			if err := ws.Ping(late); err != nil {
				end(err)
			}
			cancel()
		}
	}()
	err := speak(speaking, ws, seat)
	var last websocket.CloseError
	if !errors.As(err, &last) {
		last = farewell(websocket.StatusTryAgainLater, err.Error())
	}
	_ = ws.Close(last.Code, last.Reason) // whoever is gone needs none
	stop()
	<-heard
}

// speak sends what the seat says.
func speak(ctx context.Context, ws *websocket.Conn, seat speaker) error {
	send := func(kind websocket.MessageType, b []byte) error {
		ctx, cancel := forSending(ctx)
		defer cancel()
		return ws.Write(ctx, kind, b)
	}
	for {
		written, state, err := seat.Next(ctx)
		if err != nil {
			return err
		}
		if state != nil {
			text, err := json.Marshal(state)
			if err == nil {
				err = send(websocket.MessageText, text)
			}
			if err != nil {
				return err
			}
		}
		for part := range slices.Chunk(written, api.TerminalBytesMax) {
			if err := send(websocket.MessageBinary, part); err != nil {
				return err
			}
		}
	}
}

// listen takes what somebody types. It returns an error in any case.
func listen(ctx context.Context, ws *websocket.Conn, hear hearer) error {
	ws.SetReadLimit(api.TerminalBytesMax)
	for {
		kind, b, err := ws.Read(ctx)
		if err == nil {
			err = hear(ctx, kind, b)
		}
		if err != nil {
			return err
		}
	}
}

// hearAt passes messages to a seat.
func hearAt(seat Terminal) hearer {
	return func(_ context.Context, kind websocket.MessageType, b []byte) error {
		if kind == websocket.MessageBinary {
			seat.Type(b)
			return nil
		}
		var req api.TerminalRequest
		if err := api.ReadStrict(bytes.NewReader(b), api.TerminalBytesMax, &req); err != nil {
			return farewell(websocket.StatusPolicyViolation, "a text message is no TerminalRequest: "+err.Error())
		}
		if req.Type {
			seat.TakeOver()
		}
		return nil
	}
}

// distant is a seat at another host.
type distant struct{ ws *websocket.Conn }

func (d distant) Next(ctx context.Context) ([]byte, *api.TerminalState, error) {
	kind, b, err := d.ws.Read(ctx)
	switch {
	case ctx.Err() != nil:
		return nil, nil, context.Cause(ctx)
	case errors.As(err, new(websocket.CloseError)):
		return nil, nil, err
	case err != nil:
		return nil, nil, farewell(websocket.StatusTryAgainLater, "the host that carries the node does not answer")
	case kind == websocket.MessageBinary:
		return b, nil, nil
	}
	state := &api.TerminalState{}
	return nil, state, json.Unmarshal(b, state)
}

func (d distant) Type(b []byte) { d.send(websocket.MessageBinary, b) }

func (d distant) TakeOver() { d.send(websocket.MessageText, []byte(`{"type":true}`)) }

// send fails only with the connection, and then Next says so.
func (d distant) send(kind websocket.MessageType, b []byte) {
	ctx, cancel := context.WithTimeout(context.Background(), sendTimeMax)
	defer cancel()
	_ = d.ws.Write(ctx, kind, b)
}

func (d distant) Leave() { _ = d.ws.Close(websocket.StatusNormalClosure, "") }
