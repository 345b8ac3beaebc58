// Package version has the number of this release, and the commits of earlier ones.
//
// A program calls itself by that number. "make build" adds the commit, as in 0.5+1a2b3c4d. A version is always
// one word, because a running vcnd takes the last word of "vcnd --version" as the version that is installed.
package version
