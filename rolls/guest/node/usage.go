package node

import "errors"

// ErrUsage says that a command does not take its arguments.
var ErrUsage = errors.New("wrong arguments")
