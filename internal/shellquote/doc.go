// Package shellquote writes texts so that a POSIX shell reads each as one word, and expands nothing in it.
package shellquote
