package model

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"vcn/api"
)

// storeWith returns the assignment of a store whose volumes each have the homes of a class.
func storeWith(volumes int) Assignment {
	a := Assignment{Version: 10}
	for i := range volumes {
		v := DataVolume{Disk: Disk{ID: fmt.Sprintf("dv-%04d", i)}, Modified: 5, Homes: make([]api.Home, 30)}
		a.Records.DataVolumes, a.Volumes = append(a.Records.DataVolumes, v), append(a.Volumes, VolumeWork{ID: v.ID, Blank: true})
	}
	return a
}

// changeEnds grows the first volume, deletes the second, and adds one.
func changeEnds(a Assignment) Assignment {
	a.Version = 11
	a.Volumes = append(slices.Delete(slices.Clone(a.Volumes), 1, 2), VolumeWork{ID: "dv-new"})
	a.Records.DataVolumes = append(slices.Delete(slices.Clone(a.Records.DataVolumes), 1, 2), DataVolume{Disk: Disk{ID: "dv-new"}, Modified: 11})
	a.Volumes[0].SizeBytes, a.Records.DataVolumes[0].SizeBytes, a.Records.DataVolumes[0].Modified = 1, 1, 11
	return a
}

func TestChangeOfAStoreDoesNotGrowWithItsVolumes(t *testing.T) {
	sizeWith := func(volumes int) int {
		old := storeWith(volumes)
		now := changeEnds(old)
		sent, err := json.Marshal(now.VolumesSince(old))
		var got Assignment
		if err := errors.Join(err, json.Unmarshal(sent, &got)); err != nil {
			t.Fatal(err)
		}
		if got, err := got.Onto(old); err != nil || !reflect.DeepEqual(got, now) {
			t.Fatalf("with %d volumes the host has another assignment: %v", volumes, err)
		}
		return len(sent)
	}
	const digits = 10
	if few, many := sizeWith(5), sizeWith(500); many > few+digits {
		t.Errorf("a change takes %d bytes with 5 volumes, and %d with 500", few, many)
	}
}

func TestRecordThatChangedAfterTheHostsVersionIsSentAgain(t *testing.T) {
	had, old := storeWith(3), storeWith(3)
	old.Records.DataVolumes[2].Modified, old.Records.DataVolumes[2].Warned = old.Version+1, 1
	now := changeEnds(old)
	if got, err := now.VolumesSince(old).Onto(had); err != nil || !reflect.DeepEqual(got, now) {
		t.Errorf("the host keeps an older record: %v", err)
	}
}

func TestHostWithOtherRecordsRefusesTheDifference(t *testing.T) {
	old, shorter, other := storeWith(4), storeWith(3), storeWith(4)
	other.Records.DataVolumes[3].ID = "dv-other"
	for _, had := range []Assignment{shorter, other} {
		if _, err := changeEnds(old).VolumesSince(old).Onto(had); !errors.Is(err, ErrNoBase) {
			t.Errorf("got %v, want %v", err, ErrNoBase)
		}
	}
}

func TestProjectsAndMovedDisksAreSentOnlyWhenTheyChange(t *testing.T) {
	withProjects := func(version uint64) Assignment {
		a := Assignment{Version: version, Records: Records{LastUIDs: map[string]int{"a": 2000, "b": 2001}}}
		for _, name := range []string{"a", "b"} {
			a.Records.Projects = append(a.Records.Projects, Project{Name: name, Modified: 5})
			a.Records.Moved = append(a.Records.Moved, MovedDisk{ID: name, To: "h2", Moves: 1})
		}
		return a
	}
	old, now := withProjects(10), withProjects(11)
	now.Records.Projects[1].Suspended, now.Records.Projects[1].Modified, now.Records.Moved[0].Moves = "unpaid", 11, 2
	sent := now.VolumesSince(old)
	if want := (Records{Projects: now.Records.Projects[1:], Moved: now.Records.Moved[:1]}); !reflect.DeepEqual(sent.Records, want) {
		t.Errorf("it sends %+v", sent.Records)
	}
	if got, err := sent.Onto(old); err != nil || !reflect.DeepEqual(got, now) {
		t.Errorf("the host has %+v: %v", got, err)
	}
	for name, differ := range map[string]func(*Records){
		"project": func(r *Records) { r.Projects[0].Modified = 4 },
		"move":    func(r *Records) { r.Moved[1].To = "h3" },
		"uid":     func(r *Records) { r.LastUIDs["a"]-- },
	} {
		had := withProjects(10)
		differ(&had.Records)
		if _, err := sent.Onto(had); !errors.Is(err, ErrNoBase) {
			t.Errorf("with another %s: got %v, want %v", name, err, ErrNoBase)
		}
	}
}
