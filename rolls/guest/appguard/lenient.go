package appguard

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"time"
)

// Scripts that pipe a request into netcat leave out the header Host, and close their sending side before the answer.
// Many applications take that, and http.Server does not.

// eofDelay is the time for the last bytes of a request to reach the application.
const eofDelay = 10 * time.Second

// withHost reads the head of the first request. It returns all bytes of conn, with a header Host if there was none.
func withHost(conn io.Reader) io.Reader {
	var read bytes.Buffer
	head := textproto.NewReader(bufio.NewReader(io.TeeReader(io.LimitReader(conn, http.DefaultMaxHeaderBytes), &read)))
	_, _ = head.ReadLine() // the server reports what is malformed
	header, err := head.ReadMIMEHeader()
	if _, named := header["Host"]; named || err != nil {
		return io.MultiReader(&read, conn)
	}
	completed := bytes.Replace(read.Bytes(), []byte("\n"), []byte("\nHost: localhost\r\nConnection: close\r\n"), 1)
	return io.MultiReader(bytes.NewReader(completed), conn)
}

// dialPassingEOF connects to the application, and closes the sending side when the client has closed its own. Whether
// that ends the request is for the application to decide.
func (c *client) dialPassingEOF(ctx, sending context.Context) (net.Conn, error) {
	app, err := c.dial(ctx)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(sending, func() {
		time.AfterFunc(eofDelay, func() { _ = app.(stream).CloseWrite() })
	})
	return app, nil
}
