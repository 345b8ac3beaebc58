package dev

import (
	"io"

	"vcn/daemon/config"
)

// Options describe a host to try vcn on.
type Options struct {
	Dir     string        // everything that it writes, but for Cache
	Cache   string        // where images and packages stay for the next time; empty: they go with the rest
	Network string        // the public network of its clusters; the machine has its first address
	Config  config.Config // what shall be otherwise than Run chooses
	Out     io.Writer
}
