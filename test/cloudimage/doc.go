// Package cloudimage makes a cloud image of Debian 13 for tests of imported images. It needs root.
package cloudimage
