// Package limit bounds what each of many callers may use: how often it asks (Buckets), and how much it
// holds at once (Gate). It imports nothing of ours.
package limit
