// No node limits this program's CPU time, so the runtime need not search the cgroups for a limit.
//go:debug containermaxprocs=0
//go:debug updatemaxprocs=0

package main

import (
	"os"

	"vcn/rolls/guest"
	"vcn/rolls/guest/node"
)

func main() {
	os.Exit(guest.Main(node.At("/"), os.Args))
}
