// Package crashfs gives a test an ext4 on a loop device that it can cut off, as a loss of power does. It needs root.
package crashfs
