package transfer

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"vcn/internal/hostroute"
)

// oneTransfer has try 7 of the volume v1, which goes to the host "target" and is used on the host "user".
type oneTransfer struct{}

func (oneTransfer) TransferParties(volume string, try uint64) (target, user string) {
	if volume != "v1" || try != 7 {
		return "", ""
	}
	return "target", "user"
}

func (oneTransfer) SendDisk(_ context.Context, _ string, _ uint64, open func() io.Writer) error {
	_, err := io.WriteString(open(), "blocks")
	return err
}

func (oneTransfer) FlushCopy(context.Context, string, uint64) (string, error) { return "epoch", nil }

func TestOnlyThePartiesOfATransferReachItsDisks(t *testing.T) {
	for _, c := range []struct {
		from         hostroute.Sender
		method, path string
		want         int
	}{
		{hostroute.Sender{Host: "target"}, "GET", "v1/7", http.StatusOK},
		{hostroute.Sender{Host: "user"}, "POST", "v1/7", http.StatusOK},
		{hostroute.Sender{Host: "leader", Peer: true}, "GET", "v1/7", http.StatusOK},
		{hostroute.Sender{Host: "unrelated"}, "GET", "v1/7", http.StatusForbidden},
		{hostroute.Sender{Host: "unrelated"}, "POST", "v1/7", http.StatusForbidden},
		{hostroute.Sender{Host: "user"}, "GET", "v1/7", http.StatusForbidden},
		{hostroute.Sender{Host: "target"}, "GET", "v2/7", http.StatusForbidden},
	} {
		mux, answer := muxFor(c.from), httptest.NewRecorder()
		Server{Disks: func(string) Disks { return oneTransfer{} }}.Register(mux)
		mux.ServeHTTP(answer, httptest.NewRequest(c.method, pathDisk+"store/"+c.path, nil))
		if answer.Code != c.want {
			t.Errorf("%s %s by %s: %d %s, want %d", c.method, c.path, c.from.Host, answer.Code, answer.Body, c.want)
		}
	}
}
