// Package wire is how the host and the agent in a lab machine talk: one TCP
// connection per command or file, so that several run side by side and closing
// one ends exactly what it started.
//
//	host                                       agent
//	 │ ◀──────────────────────────── 'h' hello │
//	 │ Request: 4-byte length, JSON ─────────▶ │ checks the token
//	 │ 'i' stdin …  'I' end of it  's' signal ▶ │ runs, or writes a file
//	 │ ◀──────────── 'a' bytes of 'i' consumed │
//	 │ ◀───────────────── 'o' stdout 'e' stderr │
//	 │ ◀──────────────────────── 'x' Exit JSON │ and closes
//
// A frame is one byte of type, four bytes of length (big endian), and so many
// bytes, at most FrameBytesMax. The host has at most WindowBytes of 'i' under
// way that were not answered by 'a': a command that does not read its input
// thereby never keeps signals from being read. Files are sent as 'i' frames without
// a window: TCP's own does.
//
// Decisions: docs/design/testing.md.
package wire
