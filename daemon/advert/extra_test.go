package advert

import (
	"maps"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"vcn/cluster"
)

func TestExtraTravelsUnderTheReleasedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().UTC()
		e := Extra{Reads: 5, Started: now.Add(-time.Hour), Newer: "0.3", NewerTarget: "0.2", Blind: true, Installs: true, Seals: true, ACME: "ab12", Warnings: []string{"one", "two"}}
		want := map[string]string{"reads": "5", "started": "1999-12-31T23:00:00Z", "newer": "0.3", "newerTarget": "0.2",
			"blind": "true", "installs": "true", "seals": "true", "acme": "ab12", "warnings": "one\ntwo"}
		if got := e.Encode(); !maps.Equal(got, want) || len(got) != reflect.TypeFor[Extra]().NumField() {
			t.Errorf("encoded as %v, want %v, with a key for each field", got, want)
		}
		if got := Read(cluster.Member{Advert: cluster.Advert{Extra: want}}); !reflect.DeepEqual(got, e) {
			t.Errorf("it is read as %+v, want %+v", got, e)
		}
	})
}

func TestEmptyValuesAreNotSentAndBadOnesAreNotRead(t *testing.T) {
	if got := (Extra{}).Encode(); len(got) != 2 {
		t.Errorf("encoded as %v, want only the start and the format", got)
	}
	bad := map[string]string{"reads": "256", "started": "today"}
	if got := Read(cluster.Member{Advert: cluster.Advert{Extra: bad}}); !reflect.DeepEqual(got, Extra{}) {
		t.Errorf("read as %+v", got)
	}
}
