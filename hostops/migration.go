package hostops

import (
	"context"
	"io"
	"time"
)

// Outgoing is the old host's end of the connections of a migration. They lead to the Incoming of the new host. The caller
// of Send ends Memory and Answers afterwards, and with the context.
type Outgoing struct {
	Memory  io.Writer
	Answers io.Reader
	// Channel returns a further connection, as soon as the new host opens the one with that number. Numbers
	// are below ChannelsMax.
	Channel func(ctx context.Context, number int) (io.WriteCloser, error)
	// PauseMax is how long the copy may keep the machine paused.
	PauseMax time.Duration
}

// Incoming is the new host's end. The caller of Receive closes Memory and Answers afterwards, and with the context.
type Incoming struct {
	Memory  io.ReadCloser
	Answers io.WriteCloser
	// Channel opens a further connection.
	Channel func(ctx context.Context, number int) (io.ReadCloser, error)
}

// ChannelsMax bounds the further connections of one migration.
const ChannelsMax = 32
