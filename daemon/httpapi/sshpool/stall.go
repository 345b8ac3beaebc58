package sshpool

import (
	"io"
	"time"
)

// The ssh library keeps up to 2 MiB for each channel that nobody reads. So the stalled channels of one
// frontend are bounded, and not only its open ones.
const (
	stalledAfter = time.Second
	stalledMax   = 256
)

// deliver copies what a channel receives to its user. A channel that is stalled while too many of its
// frontend are ends its whole connection: only that frees its memory, whatever the frontend does.
func (c *conn) deliver(user io.Writer, raw io.Reader) error {
	counted := make(chan struct{})
	stall := time.AfterFunc(time.Hour, func() {
		if c.of.stalled.Add(1) > stalledMax {
			c.client.Close()
		}
		counted <- struct{}{}
	})
	stall.Stop()
	_, err := io.Copy(writerFunc(func(b []byte) (int, error) {
		stall.Reset(stalledAfter)
		defer func() {
			if !stall.Stop() {
				<-counted
				c.of.stalled.Add(-1)
			}
		}()
		return user.Write(b)
	}), raw)
	return err
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }
