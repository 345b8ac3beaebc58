//go:build !windows

package main

import "os"

// prepare returns the variables of the environment.
func prepare() (getenv func(string) string) { return os.Getenv }
