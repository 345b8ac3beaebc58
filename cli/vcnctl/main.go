package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"vcn/cli"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the process, also while it cleans up
	code := cli.Main(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr, prepare())
	stop()
	os.Exit(code)
}
