// Package software has the commands for rolls, packages and images.
package software
