// Package plaintext turns the bytes of a text file, as editors and shells save it,
// into UTF-8 with "\n" at the end of each line.
//
//	UTF-8 | UTF-8 or UTF-16 with a byte-order mark ──▶ UTF-8
//	"\r\n" (Windows) | "\r" (old Macs) | "\n"      ──▶ "\n"
//
// Bytes of other encodings stay as they are, and [Fault] names the first line that is not
// UTF-8.
//
// Decisions: docs/design/access.md.
package plaintext
