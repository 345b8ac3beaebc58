// Package shellquote quotes a word for a POSIX shell in the exact form that seeds and images contain.
//
// Their bytes must not change, and quoting libraries leave plain words bare and escape a quote differently.
// Use al.essio.dev/pkg/shellescape for words that need quotes only sometimes, and for whole command lines.
package shellquote
