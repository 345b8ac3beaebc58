package httpapi

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

func TestEachListInAnAnswerAboutJobsIsCutWhileItIsRead(t *testing.T) {
	const sent, keptMax = 20_000, 1000
	for field := range reflect.TypeFor[guestapi.JobsAnswer]().Fields() {
		if field.Type.Kind() != reflect.Slice {
			continue
		}
		list := fmt.Sprintf("%q:[{}%s]", field.Name, strings.Repeat(",{}", sent/2-1))
		answer, err := decodeJobsAnswer([]byte(`{"More":7,` + list + "," + strings.ToLower(list) + "}"))
		kept := reflect.ValueOf(answer).FieldByName(field.Name)
		if err != nil || kept.Len() == 0 || kept.Cap() > 2*keptMax {
			t.Errorf("%s: %d items in room for %d: %v", field.Name, kept.Len(), kept.Cap(), err)
		}
		if field.Name == "Jobs" && answer.More != 7+sent-len(answer.Jobs) {
			t.Errorf("%d jobs are listed, and %d are said to be left out", len(answer.Jobs), answer.More)
		}
	}
}

func TestOrdinaryAnswerAboutJobsIsReadWhole(t *testing.T) {
	got, err := decodeJobsAnswer([]byte(`{"Jobs":[{"ID":"1"},{"ID":"2"}],"Workers":null,"More":3,"Note":"n"}`))
	want := guestapi.JobsAnswer{Jobs: []guestapi.Job{{ID: "1"}, {ID: "2"}}, More: 3, Note: "n"}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	if _, err := decodeJobsAnswer([]byte(`{"Jobs":{}}`)); err == nil {
		t.Error("an object passes for a list")
	}
}

// BenchmarkFloodOfJobs decodes the largest answer that an account can give.
func BenchmarkFloodOfJobs(b *testing.B) {
	flood := []byte(`{"Jobs":[{}` + strings.Repeat(",{}", jobsAnswerBytesMax/3-10) + "]}")
	b.ReportAllocs()
	for b.Loop() {
		if _, err := decodeJobsAnswer(flood); err != nil {
			b.Fatal(err)
		}
	}
}
