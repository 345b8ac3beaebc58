package main

import (
	"cmp"
	"os"
	"strings"

	"golang.org/x/sys/windows"
)

// prepare lets the console take escape sequences. It returns the variables of the environment, under
// the names that they have on other systems.
func prepare() (getenv func(string) string) {
	for _, console := range []windows.Handle{windows.Stdout, windows.Stderr} {
		var mode uint32
		if windows.GetConsoleMode(console, &mode) == nil {
			_ = windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) // an old console shows them as text
		}
	}
	others := map[string]string{"HOME": os.Getenv("USERPROFILE"), "USER": strings.ToLower(os.Getenv("USERNAME"))}
	return func(name string) string { return cmp.Or(os.Getenv(name), others[name]) }
}
