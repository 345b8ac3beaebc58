package httpapi

import "net/http"

// changeAnswer is the answer to a request that a host may send to a leader more than once. The statuses 429 and 503 tell
// a client that nothing was done. If an earlier attempt may have made the change, changeAnswer sends 504 in their place.
type changeAnswer struct {
	http.ResponseWriter
	when      repeat
	mayBeDone bool // a leader may have received the change, and the client has not got its answer
	replaced  bool // the 504 has been written
}

func (a *changeAnswer) WriteHeader(status int) {
	saysNotDone := status == http.StatusServiceUnavailable || status == http.StatusTooManyRequests
	if !a.mayBeDone || !saysNotDone {
		a.ResponseWriter.WriteHeader(status)
		return
	}
	text := "the leader's answer was lost; the request may or may not have been carried out. Look before you repeat it"
	if a.when == withKey {
		text += "; with an Idempotency-Key repeating is safe"
	}
	a.replaced = true
	writeProblem(a.ResponseWriter, outcomeUnknown(text))
}

func (a *changeAnswer) Write(b []byte) (int, error) {
	if a.replaced {
		return len(b), nil
	}
	return a.ResponseWriter.Write(b)
}

// Unwrap is for http.ResponseController.
func (a *changeAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
