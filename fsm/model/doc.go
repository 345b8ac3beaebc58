// Package model has the rows of the replicated state, the assignments of hosts, and their reports. Its methods
// look at one row, and know no table and no command. So a host's agent needs this package, and not fsm.
//
// Rows are stored as JSON by the names of their fields, so a new field needs a new format of the log. The site's
// own settings and the ledger are rows of fsm.
package model
