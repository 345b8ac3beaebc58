// Package webuitest lists the routes of the web UI, for tests that must visit each of them.
package webuitest
