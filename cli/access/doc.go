// Package access has the commands that say who calls: login, context, profile and token. It also reads ssh keys.
package access
