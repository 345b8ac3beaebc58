package api

import (
	"slices"
	"strings"
	"time"
)

// CauseKind says to programs why something is refused. Later releases may add kinds.
type CauseKind string

// The kinds of causes.
const (
	CauseField           CauseKind = "field"       // a field is wrong
	CauseShortage        CauseKind = "shortage"    // the hosts lack room at that time
	CauseTooLarge        CauseKind = "too_large"   // no host is that large, at any time
	CauseHeld            CauseKind = "held"        // others hold the room for a later end
	CauseLimit           CauseKind = "limit"       // a limit of the project
	CauseChanged         CauseKind = "changed"     // the object is no longer as it was read
	CauseClosed          CauseKind = "closed"      // a course cannot be opened now
	CauseBusy            CauseKind = "busy"        // the asker's other access to files is at work
	CauseInterrupted     CauseKind = "interrupted" // the frontend has broken off the work, and another try may succeed
	CauseSeriesNameTaken CauseKind = "series_name_taken"
	CauseKeySpent        CauseKind = "key_spent" // what an earlier request with this idempotency key has made is gone
	CauseNameTaken       CauseKind = "name_taken"
	CauseWaitlistFull    CauseKind = "waitlist_full"
)

// Cause is one reason for a refusal, as data.
type Cause struct {
	Kind     CauseKind   `json:"kind,omitempty" doc:"such as field, shortage, too_large, held, limit or name_taken; absent if there is only a text"`
	Text     string      `json:"text" doc:"for people; it may be reworded"`
	Date     string      `json:"date,omitempty" doc:"name of the date or cluster of a series that is refused"`
	Class    string      `json:"class,omitempty" doc:"with shortage and too_large: gateway, compute, storage or identifiers"`
	Name     string      `json:"name,omitempty" doc:"the reservation that the text is about"`
	Field    *FieldError `json:"field,omitempty"`
	Shortage *Shortage   `json:"shortage,omitempty"`
	Parts    Text        `json:"parts,omitempty" doc:"text in typed parts; absent if it has only words and times"`
}

// NewCause returns a cause whose Text and Parts are both filled. The kind may be empty.
func NewCause(kind CauseKind, text Text) Cause {
	c := Cause{Kind: kind}
	c.Text, c.Parts = text.Fields()
	return c
}

// Description returns Text in typed parts.
func (c Cause) Description() Text { return TextOf(c.Text, c.Parts) }

// Shortage says what lacks, and when.
type Shortage struct {
	Resource string    `json:"resource" doc:"what lacks most, such as memory; host if no host can be used"`
	Amount   int64     `json:"amount" doc:"how much of it the best host lacks; sizes are in bytes"`
	At       time.Time `json:"at"`
	Wanted   int       `json:"wanted,omitempty" doc:"number of nodes or disks of one size"`
	Missing  int       `json:"missing,omitempty" doc:"how many of them find no host"`
	Each     string    `json:"each,omitempty" doc:"their size, for people; absent if they are bound to a host or to a class of storage"`
	Holders  string    `json:"holders,omitempty" doc:"with held: who has the room, for people"`
}

// RemedyKind says to programs which other request may succeed. Later releases may add kinds.
type RemedyKind string

// The kinds of remedies.
const (
	RemedyAskOther RemedyKind = "ask_other" // for less, or for another time
	RemedyWaitlist RemedyKind = "waitlist"
	RemedyPartial  RemedyKind = "partial"
	RemedyApproval RemedyKind = "approval"
	RemedyConfirm  RemedyKind = "confirm"
)

// Remedy is one step that helps after a refusal.
type Remedy struct {
	Kind    RemedyKind `json:"kind,omitempty" doc:"such as ask_other, waitlist, partial, approval or confirm"`
	Text    string     `json:"text" doc:"its part of next, for users of vcnctl"`
	Action  string     `json:"action,omitempty" doc:"the step for users of other programs; absent if the command is all of it"`
	Command string     `json:"command,omitempty" doc:"arguments with which vcnctl does it; words in capitals are to be filled in"`
}

// Step returns a remedy that needs no command. It formats like Textf, and leaves the hints out of Action.
func Step(format string, args ...any) Remedy {
	text := Textf(format, args...)
	return Remedy{Text: text.String(), Action: text.WithoutHints().String()}
}

// Advise replaces Remedies and Next, and returns p.
func (p *Problem) Advise(remedies ...Remedy) *Problem {
	p.Remedies, p.Next = remedies, joinRemedies(remedies)
	return p
}

// Steps returns what to do about the problem. Lines that a client has added to Next follow the remedies. A Next that
// was not made of Remedies is one step. Hosts of the previous release send such problems.
func (p *Problem) Steps() []Remedy {
	joined := joinRemedies(p.Remedies)
	if p.Next == "" || p.Next == joined {
		return p.Remedies
	}
	if added, ok := strings.CutPrefix(p.Next, joined+"\n"); ok {
		return append(slices.Clone(p.Remedies), Remedy{Text: added, Action: added})
	}
	return []Remedy{{Text: p.Next, Action: p.Next}}
}

func joinRemedies(remedies []Remedy) string {
	var texts []string
	for _, r := range remedies {
		texts = append(texts, r.Text)
	}
	return strings.Join(texts, "; ")
}
