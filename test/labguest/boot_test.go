//go:build labguest && (labreboot || labencrypt || labfirstsite)

package labguest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"vcn/test/testbed"
)

// rebootMax is for a drain, a shutdown and a boot.
const rebootMax = 40 * time.Minute

const readBootID = "cat /proc/sys/kernel/random/boot_id"

// awaitOtherBootID waits until a machine answers from another boot.
func (b *bed) awaitOtherBootID(t *testing.T, h *host, before string) {
	t.Helper()
	b.await(t, rebootMax, "the server to boot", func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, time.Minute) // a machine that resets closes no connection
		defer cancel()
		id, err := b.try(ctx, h, readBootID)
		return err == nil && id != before, fmt.Sprint(id, err)
	})
}

// reconnect closes the shared connections, which would not notice that the frontend has restarted.
func (l *login) reconnect() (err error) {
	closing := l.shared.Close()
	l.shared, err = testbed.NewConnections()
	return errors.Join(closing, err)
}
