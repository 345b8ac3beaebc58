// Package present turns the rows of the state into the types of the API. It knows nothing of HTTP,
// and changes nothing. Its caller decides who may see a row.
//
// Each answer is built field by field, so nothing secret can slip out by being added to a row.
// CHAP secrets, private keys and token hashes are in no type of the API.
package present
