// Package limit bounds how often each of many callers may do something, in bounded memory. It imports
// nothing of ours.
package limit
