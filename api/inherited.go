package api

import "strings"

// Inherited says where an occurrence that is added to a series gets its accounts from.
type Inherited struct {
	From        string   `json:"from" doc:"name of the occurrence that is copied"`
	LimitedBy   string   `json:"limitedBy,omitempty" doc:"name of a former last occurrence that was cancelled or moved. The new one has its keys, and no more access than it had"`
	LeftOut     []string `json:"leftOut,omitempty" doc:"accounts of the copied occurrence that the new one lacks"`
	WithoutSudo []string `json:"withoutSudo,omitempty" doc:"accounts that have sudo on the copied occurrence, and not on the new one"`
}

// String returns a text such as "taken from lab-1; left out: guest". It is empty for the zero value.
func (i Inherited) String() string {
	if i.From == "" {
		return ""
	}
	text := "taken from " + i.From
	if i.LimitedBy != "" {
		text += ", with the keys and at most the access of " + i.LimitedBy + ", which was the last date"
	}
	if len(i.LeftOut) > 0 {
		text += "; left out: " + strings.Join(i.LeftOut, ", ")
	}
	if len(i.WithoutSudo) > 0 {
		text += "; without sudo: " + strings.Join(i.WithoutSudo, ", ")
	}
	return text
}
