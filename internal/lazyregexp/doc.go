// Package lazyregexp has regular expressions that are compiled at their first use. vcnctl links some 150 of them,
// and one command needs few. Compiling them all takes about 12 ms, which would nearly double the time that it needs to start.
//
// In tests they are compiled at once, so that a wrong pattern fails each test of its package.
package lazyregexp
