// Package allocs measures the memory that a call allocates. Unlike time, this does not depend on the machine's load.
//
// Only tests import this package.
package allocs
