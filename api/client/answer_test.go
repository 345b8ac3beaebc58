package client

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"vcn/internal/pause"
)

// bodies is a transport that answers each request with the next body.
type bodies []io.Reader

func (b *bodies) RoundTrip(*http.Request) (*http.Response, error) {
	next := (*b)[0]
	*b = (*b)[1:]
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(next)}, nil
}

func clientOf(t *testing.T, answers ...io.Reader) *Client {
	c, err := New(Config{Hosts: []string{"vcnd:1"}, Transport: new(bodies(answers))})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// trickle is a transport whose answer comes byte by byte, with a pause before each.
type trickle struct {
	text  string
	pause time.Duration
}

func (tr trickle) RoundTrip(req *http.Request) (*http.Response, error) {
	body, to := io.Pipe()
	go func() {
		defer func() { to.CloseWithError(req.Context().Err()) }()
		for i := 0; i < len(tr.text) && pause.For(req.Context(), tr.pause); i++ {
			io.WriteString(to, tr.text[i:i+1])
		}
	}()
	return &http.Response{StatusCode: http.StatusOK, Body: body}, nil
}

func TestOnlySilenceEndsASlowAnswer(t *testing.T) {
	for between, want := range map[time.Duration]error{10 * time.Second: nil, time.Minute: ErrUnavailable} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := New(Config{Hosts: []string{"vcnd:1"}, Transport: trickle{`{"items":[]}`, between}})
			if _, err := c.Reservations(t.Context(), "", true); !errors.Is(err, want) {
				t.Errorf("with %s between bytes: %v, want %v", between, err, want)
			}
		})
	}
}

func TestAListMayHaveAnyLength(t *testing.T) {
	item := `{"name":"lab","ofALaterRelease":"` + strings.Repeat("x", 1<<20) + `"},`
	parts := []io.Reader{strings.NewReader(`{"items":[`)}
	for range 65 {
		parts = append(parts, strings.NewReader(item))
	}
	list, err := clientOf(t, io.MultiReader(append(parts, strings.NewReader(`{"name":"last"}]}`))...)).Reservations(t.Context(), "", true)
	if err != nil || len(list) != 66 || list[65].Name != "last" {
		t.Errorf("got %d reservations and %v, want 66", len(list), err)
	}
}

func TestAnAnswerThatBreaksOffIsReadAgainFromItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		torn := io.MultiReader(strings.NewReader(`{"total":9,"items":[{"name":"old","message":"stale"},{"na`), iotest.ErrReader(io.ErrUnexpectedEOF))
		list, total, err := clientOf(t, torn, strings.NewReader(`{"items":[{"name":"new"}]}`)).FindReservations(t.Context(), Find{})
		if err != nil || total != 1 || list[0].Name != "new" || list[0].Message != "" {
			t.Errorf("got %+v of %d and %v, want only the second answer", list, total, err)
		}
	})
}
