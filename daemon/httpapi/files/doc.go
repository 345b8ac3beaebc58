// Package files lists, reads, writes and deletes an account's files on a frontend, by SFTP.
//
// The server is a stranger. So a session has a bounded number of requests under way, ends when the server
// is silent for a minute, and reads a bounded number of bytes and entries for each folder. Errors never carry the
// server's text.
//
// An upload goes to a hidden file beside its target, and is renamed when it is whole.
//
// SFTP has no locks, no quotas and no exact times. So a Program, which runs transfer.pl on the frontend, serves
// the uploads that go on after a break, measures the space, and tells the versions of a file apart.
//
// SFTP can neither copy nor tell a sparse file, so copies and archives are commands. For an archive the
// frontend runs pack.pl, and the host makes the zip file and its names.
//
// Decisions: docs/design/access.md.
package files
