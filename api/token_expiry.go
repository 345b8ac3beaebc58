package api

import (
	"cmp"
	"time"
)

// ReplaceCommand returns the command that makes a successor of the token.
func (t Token) ReplaceCommand() string {
	if t.Kind == TokenFeed {
		return "vcnctl calendar feed --project " + t.Project
	}
	return "vcnctl token create --replaces " + t.ID
}

// Replacer says who can make a successor of the token.
func (t Token) Replacer() string {
	switch t.Kind {
	case TokenFeed:
		return "a member"
	case TokenProject:
		return "an operator or a manager who is logged in" // a project's token makes none that outlives it
	}
	return "an operator"
}

// HowToReplace says who can make a successor of the token, and by which command.
func (t Token) HowToReplace() string {
	return t.Replacer() + " replaces it with: " + t.ReplaceCommand()
}

// Successor returns the request for a token that replaces this one. What given leaves out is as in this token.
func (t Token) Successor(given TokenRequest) TokenRequest {
	life := FormatDuration(t.Expires.Sub(t.Created).Round(time.Minute))
	return TokenRequest{Replaces: t.ID, Kind: cmp.Or(given.Kind, t.Kind), Project: cmp.Or(given.Project, t.Project), Role: cmp.Or(given.Role, t.Role),
		Note: cmp.Or(given.Note, t.Note), For: cmp.Or(given.For, life)}
}
