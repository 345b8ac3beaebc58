package cli

import (
	"net/http"

	"vcn/api"
	"vcn/fsm"
)

// caRoutes play a rotation that goes on by one phase with each look.
func (f *fakeAPI) caRoutes(m *http.ServeMux) {
	ca := api.CA{Fingerprint: "0a0a", ClientFingerprint: "0a0a"}
	m.HandleFunc("GET "+api.PathCA, func(w http.ResponseWriter, _ *http.Request) {
		if ca.Phase = fsm.NextPhase(ca.Phase); ca.Phase == api.PhaseUse {
			ca.Fingerprint, ca.Waiting = "0b0b", nil
		}
		fakeAnswer(w, 200, ca)
	})
	m.HandleFunc("POST "+api.PathCA+"/rotate", func(w http.ResponseWriter, _ *http.Request) {
		ca.Phase, ca.Waiting = api.PhasePin, []string{"h1", "h2"}
		fakeAnswer(w, 202, ca)
	})
	m.HandleFunc("POST "+api.PathCA+"/retire", func(w http.ResponseWriter, _ *http.Request) {
		if ca.Fingerprint == ca.ClientFingerprint {
			fakeProblem(w, 409, api.CodeConflict, "clients get certificates of the newest CA already", "")
			return
		}
		ca.Phase, ca.ClientFingerprint = api.PhaseRetire, ca.Fingerprint
		fakeAnswer(w, 202, ca)
	})
}
