// Package subprocess runs the short programs with which vcnd sets up a machine. Some of them run for the person who
// called sudo, because she will use their result.
package subprocess
