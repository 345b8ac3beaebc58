// Package lazyregexp has regular expressions that are compiled at their first use. vcnctl links some 150 of them,
// and one command needs few.
//
// In tests they are compiled at once, so that a wrong pattern fails each test of its package.
package lazyregexp
