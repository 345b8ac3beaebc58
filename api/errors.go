package api

import (
	"fmt"
	"strings"
)

// Code is an error's identity on the wire. Text is for people, codes are for
// programs.
type Code string

const (
	CodeInvalid      Code = "invalid"       // 400/422: a field is wrong
	CodeUnauthorized Code = "unauthorized"  // 401: no token, unknown or expired
	CodeForbidden    Code = "forbidden"     // 403: token may not do this; 429: not so often, retry
	CodeNotFound     Code = "not_found"     // 404
	CodeConflict     Code = "conflict"      // 409: name taken, state forbids
	CodeNoFit        Code = "no_fit"        // 409: no capacity; Reasons says why
	CodeExpired      Code = "expired"       // 409: an offer's hold is over
	CodeDataLoss     Code = "data_loss"     // 409: the change loses data and was not confirmed
	CodeForming      Code = "forming"       // 503: voters are still missing
	CodeNoLeader     Code = "no_leader"     // 503: nothing was done, retry; 504: it may have been done, look first
	CodeTooLarge     Code = "too_large"     // 413
	CodeInternal     Code = "internal"      // 500
	CodeUnavailable  Code = "unavailable"   // never sent by a host: a client's word that no host answered
	CodeInterrupted  Code = "interrupted"   // never sent by a host: a client was told to stop
	CodeWrongCluster Code = "wrong_cluster" // 421: token or certificate of another cluster of hosts
)

// CodeOf is the code of an answer that carries none but its HTTP status. The
// statuses are numbers here: fsm uses this package, and nothing that fsm uses
// may reach the network, which net/http would.
func CodeOf(status int) Code {
	switch status {
	case 400, 405, 406, 415, 422:
		return CodeInvalid
	case 401:
		return CodeUnauthorized
	case 403:
		return CodeForbidden
	case 404:
		return CodeNotFound
	case 409:
		return CodeConflict
	case 413:
		return CodeTooLarge
	case 421:
		return CodeWrongCluster
	case 502, 503, 504:
		return CodeNoLeader
	}
	return CodeInternal
}

// FieldError names a field, its value and what would be right. Use WrongField if the text has a command, a flag or the
// name of another field, and UnusableField if no value would be right.
type FieldError struct {
	Field   string `json:"field" doc:"path in the request, such as workers[0].memory"`
	Value   string `json:"value,omitempty"`
	Want    string `json:"want"`
	Parts   Text   `json:"parts,omitempty" doc:"want in typed parts; absent if it has only words and times"`
	Because Text   `json:"because,omitempty" doc:"why the field has to be left out of this request; absent if another value would be right"`
}

// WrongField returns the error of a field that needs another value.
func WrongField(field, value string, want Text) FieldError {
	e := FieldError{Field: field, Value: value}
	e.Want, e.Parts = want.Fields()
	return e
}

// UnusableField returns the error of a field that has to be left out. The reason continues "it cannot be used, because".
func UnusableField(field, value string, because Text) FieldError {
	return FieldError{Field: field, Value: value, Want: "nothing, because " + because.String(), Because: because}
}

// At returns the same error for another field.
func (e FieldError) At(field string) FieldError {
	e.Field = field
	return e
}

// Wanted returns Want in typed parts.
func (e FieldError) Wanted() Text { return TextOf(e.Want, e.Parts) }

// Line returns the error as one line: the field, the quoted value, and what would be right. It leaves out what is empty.
func (e FieldError) Line() Text {
	var head strings.Builder
	if e.Field != "" {
		head.WriteString(e.Field + ": ")
	}
	if value := Hide(e.Value); value != "" {
		fmt.Fprintf(&head, "%q: ", cut(value, fieldValueMax))
	}
	if len(e.Because) > 0 {
		return Textf("%scannot be used, because %s", head.String(), e.Because)
	}
	if e.Parts.String() == e.Want {
		return Textf("%swant %s", head.String(), e.Parts)
	}
	return Textf("%swant %s", head.String(), e.Want) // a time in it is an example to type, and keeps its zone
}

// String returns Line as a plain message.
func (e FieldError) String() string { return e.Line().String() }

// Bounds of what is repeated of a wrong request, in bytes.
const (
	fieldValueMax = 80
	fieldPathMax  = 200
	keyHeadMax    = 43   // of a public key
	fieldWantMax  = 2000 // lists what there is, such as all rolls
	syntaxMax     = 300
)

// Short is what an answer says of wrong fields: a small part of a large request,
// and nothing that may be a secret, wherever it was put.
func Short(errs []FieldError) []FieldError {
	var out []FieldError
	for _, e := range errs[:min(len(errs), FieldErrorsMax)] {
		value := Hide(e.Value)
		if strings.HasSuffix(e.Field, "webhook") {
			value = showURL(value)
		}
		if len(e.Want) > fieldWantMax {
			e.Want, e.Parts, e.Because = cut(e.Want, fieldWantMax), nil, nil
		}
		e.Field, e.Value = cut(Hide(e.Field), fieldPathMax), cut(value, fieldValueMax)
		out = append(out, e)
	}
	return out
}

// cut shortens s to most bytes.
func cut(s string, most int) string {
	const more = "..."
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most-len(more)], "") + more
}

// Error is String, so that a single FieldError can be an error.
func (e FieldError) Error() string { return e.String() }

// Invalid is the Problem of wrong fields: status 422, code invalid.
func Invalid(detail string, errs []FieldError) *Problem {
	p := &Problem{Title: "Unprocessable Entity", Status: 422, Code: CodeInvalid, Detail: detail, Errors: errs}
	switch {
	case detail == "" && len(errs) == 1:
		p.Kind, p.Detail = CauseField, "one field is wrong"
	case detail == "":
		p.Kind, p.Detail = CauseField, fmt.Sprintf("%d fields are wrong", len(errs))
	}
	return p
}

// Problem is the body of every error answer (RFC 9457, application/problem+json).
type Problem struct {
	Type    string       `json:"type,omitempty"`
	Title   string       `json:"title,omitempty"`
	Status  int          `json:"status"`
	Detail  string       `json:"detail"`
	Code    Code         `json:"code" enum:"invalid,unauthorized,forbidden,not_found,conflict,no_fit,expired,data_loss,forming,no_leader,too_large,internal,wrong_cluster"`
	Errors  []FieldError `json:"errors,omitempty"`
	Reasons []string     `json:"reasons,omitempty" doc:"with no_fit: what is short, where"`
	Next    string       `json:"next,omitempty" doc:"what to do about it"`
	Nearest []Offer      `json:"nearest,omitempty" doc:"with no_fit: the nearest that would fit; nothing is held for it"`
	Until   string       `json:"until,omitempty" doc:"with a refused extension: the longest possible end"`
	Limit   string       `json:"limit,omitempty" doc:"with no_fit: which limit of the project refuses it, such as quota; absent if hosts are short"`

	WaitsInVain bool      `json:"waitsInVain,omitempty" doc:"with no_fit: the waitlist would refuse to let it wait for a week"`
	Kind        CauseKind `json:"kind,omitempty" doc:"what detail says, such as field, shortage, too_large, limit, name_taken or waitlist_full"`
	Causes      []Cause   `json:"causes,omitempty" doc:"reasons as data, in the same order"`
	Remedies    []Remedy  `json:"remedies,omitempty" doc:"next as data; absent if it is only a text"`
	Parts       Text      `json:"parts,omitempty" doc:"detail in typed parts; absent if it has only words and times"`
}

// Describe replaces Detail and Parts, and returns p.
func (p *Problem) Describe(detail Text) *Problem {
	p.Detail, p.Parts = detail.Fields()
	return p
}

// Description returns Detail in typed parts.
func (p *Problem) Description() Text { return TextOf(p.Detail, p.Parts) }

func (p *Problem) Error() string {
	var b strings.Builder
	b.WriteString(p.Detail)
	for _, e := range p.Errors {
		b.WriteString("\n  " + e.String())
	}
	for _, r := range p.Reasons {
		b.WriteString("\n  " + r)
	}
	for i, o := range p.Nearest {
		if i == 0 {
			b.WriteString("\nWhat would fit:")
		}
		b.WriteString("\n  " + o.Summary)
	}
	if p.Next != "" {
		b.WriteString("\n" + p.Next)
	}
	return b.String()
}
