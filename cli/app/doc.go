// Package app is what all commands of vcnctl share: the streams and flags of one run, contexts and the
// client, output, errors and exit codes. It has no command, and imports no package that has one.
package app
