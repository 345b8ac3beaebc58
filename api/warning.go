package api

import "slices"

// Warning is something that may not be meant, or that needs attention. Package warning has the kinds and their words.
type Warning struct {
	Kind    string `json:"kind,omitempty" doc:"such as pool_low or small_frontend; later releases may add kinds"`
	Message string `json:"message" doc:"for people; it may be reworded"`
	Parts   Text   `json:"parts,omitempty" doc:"the message in typed parts; absent if it has only words and times"`
}

// Text returns the message of the warning.
func (w Warning) Text() Text { return TextOf(w.Message, w.Parts) }

// WarningList is the part of an answer that has its warnings.
type WarningList struct {
	Warnings       []string  `json:"warnings,omitempty" doc:"for people: what may not be meant or needs attention, with its remedy"`
	WarningDetails []Warning `json:"warningDetails,omitempty" doc:"the same warnings with their kinds and parts"`
}

// Warn adds warnings to both lists.
func (l *WarningList) Warn(warnings ...Warning) {
	for _, w := range warnings {
		l.Warnings, l.WarningDetails = append(l.Warnings, w.Message), append(l.WarningDetails, w)
	}
}

// AllWarnings returns the warnings. Those from a host of release 0.6 have only a message.
func (l WarningList) AllWarnings() (all []Warning) {
	if len(l.WarningDetails) > 0 {
		return slices.Clone(l.WarningDetails)
	}
	for _, message := range l.Warnings {
		all = append(all, Warning{Message: message})
	}
	return all
}

// JoinWarnings returns several warnings as one message.
func JoinWarnings(warnings []Warning) (joined Text) {
	for _, w := range warnings {
		joined = JoinTexts("; ", joined, w.Text())
	}
	return joined
}
