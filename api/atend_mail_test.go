package api

import "testing"

func TestMailAddressMayBeInternationalOnlyInItsDomain(t *testing.T) {
	for address, want := range map[string]string{"eva@universität.example": "", "jörg@uni.example": wantASCIIMailbox, "eva@uni\u2028.example": wantMail, "eva": wantMail} {
		got := ""
		for _, fault := range (Change{Notify: &Notify{Mail: address}}).Validate() {
			got += fault.Want
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", address, got, want)
		}
	}
}
