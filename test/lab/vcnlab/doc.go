// Command vcnlab, built as build/vcn-lab, runs a lab machine from the shell, and the
// test binaries of go test in it.
//
//	vcn-lab up ─▶ lab.Start, detached ─▶ .lab/NAME/{machine.json console.log spareN.img}
//	go test -exec "$PWD/build/vcn-lab exec" -tags=lab PACKAGE
//	   └─▶ vcn-lab exec BINARY -test.…     (in the package's directory)
//	         ─▶ put BINARY and testdata into a new /tmp/exec.XXXXXX
//	         ─▶ run there, streams and signals passed through
//	         ─▶ get profiles ─▶ remove the directory ─▶ its exit code
//	vcn-lab down ─▶ checks the process's number with its start time ─▶ kills it
//
// One machine runs one test binary after the other (go test -p 1): tests of drivers change
// the whole machine.
//
// Decisions: docs/design/testing.md.
package main
