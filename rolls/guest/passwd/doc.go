// Package passwd edits the four files of a node's accounts: passwd, group, shadow and gshadow. vcn-init makes
// accounts with it at a boot, and vcn-guest while the node runs.
//
// What the image or the owner has added stays as it is: passwords, shells, members, other accounts and comments.
package passwd
