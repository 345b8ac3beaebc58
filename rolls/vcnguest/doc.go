// Command vcnguest is vcn-guest, vcn's program in running nodes. Package guest has its commands.
//
// It is linked statically and without a version, because its digest is part of each image's.
package main
