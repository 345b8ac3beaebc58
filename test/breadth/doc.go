// Package breadth times each route of the API, each command of vcnctl and each page of the web UI on a generated
// site, and on one of ten times its size.
//
//	seed ─▶ site ─▶ control, API and web UI in this process, without Raft and guests
//	                                   ▲
//	docs/openapi.json ─┐               │ meter: processor time and bytes of each request
//	web UI's routes ───┼─▶ stories ─▶ steps ─▶ one row for each, the slowest first
//	vcnctl's commands ─┘
//
// A new route or page that reads with GET is timed without any change here. Other routes, and all commands, need a
// step in reads_test.go or changes_test.go, or a reason in exempt_test.go. A unit test fails until they have one.
//
// Each run generates other data, and prints its seed. To profile one row:
//
//	go test ./test/breadth -run '^$' -bench . -seed SEED -only 'vcnctl volume list' -cpuprofile cpu.out
//	go tool pprof -tagfocus 'step=vcnctl volume list' cpu.out
package breadth
