// Package spelling finds the name that somebody meant, for "did you mean".
package spelling
