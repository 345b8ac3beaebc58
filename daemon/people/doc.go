// Package people answers the requests about persons, their sessions and their memberships.
package people
