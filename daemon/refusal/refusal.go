package refusal

import (
	"errors"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
)

// New returns a problem with one next step in plain words, or without any if next is empty.
func New(code api.Code, detail, next string) *api.Problem {
	if next == "" {
		return Advise(code, detail)
	}
	return Advise(code, detail, wording.Do(next))
}

// Advise returns a problem with its next steps. Use it if a step has a command or a flag.
func Advise(code api.Code, detail string, remedies ...api.Remedy) *api.Problem {
	p := &api.Problem{Status: Status(code), Title: http.StatusText(Status(code)), Code: code, Detail: detail}
	return p.Advise(remedies...)
}

// Status returns the HTTP status that goes with a code.
func Status(code api.Code) int {
	switch code {
	case api.CodeInvalid:
		return http.StatusUnprocessableEntity
	case api.CodeNotFound:
		return http.StatusNotFound
	case api.CodeForming, api.CodeNoLeader:
		return http.StatusServiceUnavailable
	}
	return http.StatusConflict
}

// Reason returns why the state has refused a command. It leaves out the name of the command, which means nothing to people.
func Reason(err error) string {
	if refusal, ok := errors.AsType[*fsm.RefusalError](err); ok {
		return refusal.Reason.Error()
	}
	return err.Error()
}
