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
		e := Extra{Wall: now, Reads: 5, Started: now.Add(-time.Hour), Newer: "0.3", NewerTarget: "0.2", Blind: true, Installs: true, Seals: true, ACME: "ab12", Warnings: []string{"one", "two"}}
		want := map[string]string{"wall": "2000-01-01T00:00:00Z", "reads": "5", "started": "1999-12-31T23:00:00Z", "newer": "0.3", "newerTarget": "0.2",
			"blind": "true", "installs": "true", "seals": "true", "acme": "ab12", "warnings": "one\ntwo"}
		if got := e.Encode(); !maps.Equal(got, want) || len(got) != reflect.TypeFor[Extra]().NumField() {
			t.Errorf("encoded as %v, want %v, with a key for each field", got, want)
		}
		time.Sleep(time.Minute)
		e.Wall = now.Add(time.Minute)
		if got := Read(cluster.Member{Advert: cluster.Advert{Extra: want}, AdvertAt: now}); !reflect.DeepEqual(got, e) {
			t.Errorf("a minute later it is read as %+v, want %+v", got, e)
		}
	})
}

func TestEmptyValuesAreNotSentAndBadOnesAreNotRead(t *testing.T) {
	if got := (Extra{}).Encode(); len(got) != 3 {
		t.Errorf("encoded as %v, want only the clock, the start and the format", got)
	}
	bad := map[string]string{"wall": "noon", "reads": "256", "started": "today"}
	if got := Read(cluster.Member{Advert: cluster.Advert{Extra: bad}}); !reflect.DeepEqual(got, Extra{}) {
		t.Errorf("read as %+v", got)
	}
}
