// Package refusal builds the problems with which the leader refuses a request.
package refusal
