package guest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/run"
)

func orderRun(n node.Node, args []string) error {
	timeout, err := parseSeconds(args[1])
	if err != nil {
		return err
	}
	status, err := run.Order(n, os.Stdin, timeout)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(status)
}

func superviseRun(n node.Node, _ []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return run.Supervise(ctx, n, run.DefaultTimeouts)
}

func attachToRun(n node.Node, args []string) error {
	offset, err := strconv.ParseInt(args[4], 10, 64)
	if err != nil || offset < 0 {
		return fmt.Errorf("%w: OFFSET: %q: want a number of bytes", node.ErrUsage, args[4])
	}
	return run.Attachment{ID: args[1], User: args[2], Upload: args[3], Offset: offset}.Serve(n, os.Stdin, os.Stdout)
}
