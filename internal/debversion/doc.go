// Package debversion orders the versions of Debian packages as dpkg does. See deb-version(7).
package debversion
