package guest

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"vcn/rolls/guest/node"
)

// untilSignal returns a command that is told of a signal by its context, and ends when it can.
func untilSignal(f func(context.Context, node.Node) error) func(node.Node, []string) error {
	return func(n node.Node, _ []string) error {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGHUP, os.Interrupt)
		defer stop()
		return f(ctx, n)
	}
}
