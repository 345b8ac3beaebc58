package httpapi

import (
	"testing"
	"time"
)

func TestTicketExpiresAndOnlyItsOwnSiteReadsIt(t *testing.T) {
	keys, err := newPassKeys([]byte("one"))
	if err != nil {
		t.Fatal(err)
	}
	others, err := newPassKeys([]byte("another"))
	if err != nil {
		t.Fatal(err)
	}
	end := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	ticket := pass{Auth: "Bearer secret", Reservation: "r", Account: "ann", App: "web", Expires: end}
	text := keys.seal(ticket)
	if got, ok := keys.open(text, end.Add(-time.Second)); !ok || got != ticket {
		t.Errorf("before its end it is %+v, %v", got, ok)
	}
	if _, ok := keys.open(text, end); ok {
		t.Error("it outlives its end")
	}
	if _, ok := others.open(text, end.Add(-time.Second)); ok || others.label(ticket) == keys.label(ticket) {
		t.Error("another site reads it, or has its label")
	}
}
