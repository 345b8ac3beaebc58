package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestSiteTokenThatExpiresSoonIsShownEverywhereUntilItIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		ups := decode[api.Token](t, w.op("POST", api.PathTokens, api.TokenRequest{Kind: api.TokenOperator, Note: "UPS", For: "30d"}), 201)
		command := "vcnctl token create --replaces " + ups.ID
		want := func(when string, warned bool, header string) {
			t.Helper()
			own := w.ask(controltest.HostID(0), ups.Secret, "GET", api.PathTokens+"/self", nil)
			if got := own.header.Get(api.HeaderWarning); !strings.Contains(got, header) || header == "" && got != "" {
				t.Errorf("%s its bearer is told %q, want %q", when, got, header)
			}
			status := fmt.Sprint(decode[api.Status](t, w.op("GET", api.PathStatus, nil), 200).Warnings)
			_, metrics := w.scrape(controltest.HostID(0), w.rig.Operator)
			for place, warns := range map[string]bool{
				"the token":  decode[api.Token](t, own, 200).ExpiresSoon,
				"the status": strings.Contains(status, "1 token to replace"),
				"the doctor": strings.Contains(string(w.op("GET", api.PathDoctor, nil).body), command),
				"the metric": metrics[`vcn_token_expiring{token="`+ups.ID+`"}`] == "1",
			} {
				if warns != warned {
					t.Errorf("%s %s warns: %t", when, place, warns)
				}
			}
			if strings.Contains(status, ups.ID) || strings.Contains(status, "UPS") {
				t.Errorf("%s every project reads %s", when, status)
			}
		}
		time.Sleep(24 * 24 * time.Hour)
		want("six days ahead", false, "")
		time.Sleep(2 * 24 * time.Hour)
		want("four days ahead", true, command)
		next := decode[api.Token](t, w.op("POST", api.PathTokens, ups.Successor(api.TokenRequest{})), 201)
		want("after its replacement", false, "use the token "+next.ID)
		w.op("DELETE", api.PathTokens+"/"+next.ID, nil)
		want("without its successor", true, command)
	})
}
