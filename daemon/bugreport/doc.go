// Package bugreport builds the archive that an operator attaches to a bug report.
//
// Strangers read that archive, so it has allowed fields only. Numbers and switches are allowed. A text
// is left out unless a list in this package names its field, so a new field stays private until somebody
// decides otherwise. No list names a field into which a user's words can get: projects, clusters and
// volumes are often named after people. The names of hosts and nodes are allowed.
package bugreport
