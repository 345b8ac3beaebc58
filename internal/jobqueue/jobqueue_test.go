package jobqueue

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestJobsWithTheSameNeedAreCountedTogetherInTheOrderOfTheQueue(t *testing.T) {
	q := Parse("busy compute-[0-1]\r\njobs 2 3 4 1024 0 600\njobs 1 1 0 0 2 0 a100\n  jobs  5 3 4 1024 0 600\nbusy gpu-7\nidle compute-2")
	want := "jobs 7 3 4 1024 0 600\njobs 1 1 0 0 2 0 a100\nbusy compute-[0-1],gpu-7\nidle compute-2\n"
	if q.String() != want || q.Jobs[0].Need != (Need{Workers: 3, Cores: 4, MemoryMiB: 1024, Seconds: 600}) {
		t.Errorf("got %+v:\n%s", q, q)
	}
}

func TestEachKindOfLineIsWrittenAsItWasRead(t *testing.T) {
	text := "jobs 1 2 4 0 0 60 on=c-[1-3] with=c-2\njobs 2 1 1 0 0 60 + 2 0 0 1 60 a100 on=gpu-[0-1]\n" +
		"busy c-0\nout c-1\nidle c-2\nopen c-0\nuntil 1800000000 c-[0,3]\nuntil 1800000060 c-4\nsoon\nscheduled\nunreadable\n"
	q := Parse(text + "until 1700000000 c-4\n")
	if q.String() != text {
		t.Errorf("got:\n%s", q)
	}
	want := []Need{{Workers: 1, Cores: 1, Seconds: 60}, {Workers: 2, GPUs: 1, Seconds: 60, Pool: "a100", On: "gpu-[0-1]"}}
	if got := q.Jobs[1].Components(); !reflect.DeepEqual(got, want) {
		t.Errorf("the components are %+v", got)
	}
	if joined := Heterogeneous(want); joined != q.Jobs[1].Need {
		t.Errorf("the components are joined as %+v", joined)
	}
}

func TestLinesThatMakeNoSenseAreLeftOut(t *testing.T) {
	for _, line := range []string{"jobs", "jobs 1 1 1 1 1", "jobs 0 1 1 1 1 1", "jobs 1 0 1 1 1 1", "jobs 1 1 -1 1 1 1", "jobs 1 1 1 1.5 1 1", "jobs 1 1 1 1 1 1 $(id)",
		"jobs 1 1 1 1 1 1 a b", "jobs 1 1 1 1 1 1 on=", "jobs 1 1 1 1 1 1 on=a[1-", "jobs 1 1 1 1 1 1 +", "jobs 1 1 1 1 1 1 + 1 1", "until soon a", "until 5",
		"busy", "busy a b", "busy a[1-", "busy a[0-999999999]", "hello",
		"busy " + strings.Repeat("a", 1000) + "[0-1999]", "busy a" + strings.Repeat(",a", 2000)} {
		if q := Parse(line); q.String() != "" {
			t.Errorf("%q is read as %q", line, q)
		}
	}
}

func TestAQueueIsBounded(t *testing.T) {
	var text strings.Builder
	for i := range 100 {
		fmt.Fprintf(&text, "jobs 9999999999999 %d 0 0 0 0\njobs 9999999999999 1 0 0 0 0\nbusy w%d-[0-999]\n", i+1, i)
	}
	if q := Parse(text.String()); len(q.Jobs) != KindsMax || q.Jobs[0].Count != numberMax || len(q.Busy) != namesMax {
		t.Errorf("%d kinds, the first with %d jobs, and %d names", len(q.Jobs), q.Jobs[0].Count, len(q.Busy))
	}
}

func FuzzJobsAreReadAsTheyAreWritten(f *testing.F) {
	f.Add("jobs 2 3 4 1024 1 600 a100\nbusy c-[0-3]\nidle c-4\n")
	f.Fuzz(func(t *testing.T, text string) {
		if q := Parse(text); !reflect.DeepEqual(Parse(q.String()).Jobs, q.Jobs) {
			t.Errorf("%+v is written as %q", q, q)
		}
	})
}
