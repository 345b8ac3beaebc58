package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/people"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// listAnswer is what a command says to programs of its list.
type listAnswer struct {
	Action  string
	People  []struct{ Code string }
	Skipped []people.SkippedRow
}

// must runs a command that must succeed.
func (h *realHost) must(t *testing.T, args ...string) (answer listAnswer) {
	t.Helper()
	code, out, errs := h.vcnctl(t.Context(), append(args, "-o", "json")...)
	if code != 0 || json.Unmarshal([]byte(out), &answer) != nil {
		t.Fatalf("%q ends with %d: %s%s", args, code, out, errs)
	}
	return answer
}

// classSpec writes the specification of a teacher's cluster next week.
func (h *realHost) classSpec(t *testing.T, name, more string) string {
	return h.file(t, name+".yaml", fmt.Sprintf("name: %s\nproject: studio\nslot: {start: %sT09:00Z, for: 1h}\nworkers: [{count: 1}]\nusers: [{name: teacher, admin: true, keys: [%q]}]\n%s",
		name, time.Now().AddDate(0, 0, 7).Format(time.DateOnly), controltest.Key, more))
}

// classList writes a list of the students from one number to another. The first ones have keys.
func (h *realHost) classList(t *testing.T, from, to, keyed int) string {
	var b strings.Builder
	b.WriteString("name,mail,key\n")
	for i := from; i < to; i++ {
		fmt.Fprintf(&b, "Student%d Lind,s%[1]d@uni.example,", i)
		if i < from+keyed {
			fmt.Fprintf(&b, "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEhvQ0ZzU3h2bWZrZ0FwY1JzY3hYc2JpS0hQc0Fh%04d", i)
		}
		b.WriteString("\n")
	}
	return h.file(t, "class.csv", b.String())
}

// booked writes the live reservations with their accounts and codes.
func (h *realHost) booked() (text string, entries int) {
	for _, r := range h.FSM.View().Reservations(fsm.ReservationFilter{}) {
		text += fmt.Sprintln(r.Name, r.Spec.Users, r.Codes)
		entries += len(r.Spec.Users) + len(r.Codes)
	}
	return text, entries
}

// TestDryRunsOfListsAgreeWithTheirCommands_NoRace plays commands with lists around each limit on one host.
func TestDryRunsOfListsAgreeWithTheirCommands_NoRace(t *testing.T) {
	const seed = 1
	rng := rand.New(rand.NewPCG(seed, 0))
	h := newRealHost(t)
	const eachMax = 3
	h.must(t, "policy", "set", "--series-max", fmt.Sprint(eachMax))
	for round := range 4 {
		name := fmt.Sprint("class", round)
		spec := h.classSpec(t, name, "")
		commands := [][]string{{"reserve", "-f", spec, "--users"}, {"apply", "-f", spec, "--users"}, {"user", "add", name, "--users"}, {"reserve", name + "-lab", "-f", spec, "--each"}}
		for step := range 8 {
			command := commands[rng.IntN(len(commands))]
			from, size := rng.IntN(3), api.AccountsMax-2+rng.IntN(3)
			if step == 0 { // each command is tried just past its limit
				command, size = commands[round], api.AccountsMax
			}
			if slices.Contains(command, "--each") && rng.IntN(4) > 0 {
				size = eachMax + 1 - min(step, rng.IntN(3))
			}
			args := append(slices.Clone(command), h.classList(t, from, from+size, rng.IntN(3)), "--codes")
			before, _ := h.booked()
			dry, _, dryErr := h.vcnctl(t.Context(), append(slices.Clone(args), "--dry-run")...)
			between, _ := h.booked()
			code, out, errs := h.vcnctl(t.Context(), args...)
			after, _ := h.booked()
			if dry != code || between != before || code != 0 && after != before {
				t.Fatalf("seed %d: %q of %d people: the dry run ends with %d, the command with %d\n%.500s\n%.500s", seed, args, size, dry, code, dryErr, errs)
			}
			if told := strings.Count(errs, "gets a code"); code == 0 && strings.Count(out, "vcnctl key set") != told {
				t.Fatalf("seed %d: %q: %d people were to get a code:\n%.500s", seed, args, told, out)
			}
		}
	}
}

func TestACommandWithAListThatFailsLeavesNoBooking(t *testing.T) {
	h := newRealHost(t)
	spec, list := h.classSpec(t, "class", ""), h.classList(t, 0, 3, 1)
	for _, args := range [][]string{
		{"reserve", "-f", spec, "--users"}, {"apply", "-f", spec, "--users"}, {"reserve", "-f", spec, "--each"}, {"reserve", "-f", spec, "--repeat", "FREQ=DAILY;COUNT=2", "--users"},
	} {
		for _, interrupt := range []bool{false, true} {
			for n, hit := int32(1), true; hit; n++ { // the trouble meets the n-th change, after the host has made it
				ctx, cancel := context.WithCancel(t.Context())
				var changes atomic.Int32
				h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
					switch mine := r.Method == http.MethodPost && changes.Add(1) == n; {
					case mine && interrupt:
						cancel()
					case mine && strings.HasSuffix(r.URL.Path, "/codes"):
						next.ServeHTTP(httptest.NewRecorder(), r)
						writeProblem(w, 500, api.CodeInternal, "the answer is lost")
						return
					}
					next.ServeHTTP(w, r)
				}))
				code, _, errs := h.vcnctl(ctx, append(slices.Clone(args), list, "--codes")...)
				cancel()
				h.trouble.Store(nil)
				hit = changes.Load() >= n
				failed := hit && (interrupt || n > 1)
				if left, _ := h.booked(); (code != 0) != failed || failed && (left != "" || !strings.Contains(errs, "nothing is booked")) {
					t.Fatalf("%q with trouble at change %d ends with %d: %s\nbooked is: %s", args, n, code, errs, left)
				}
				for _, r := range h.FSM.View().Reservations(fsm.ReservationFilter{}) {
					h.must(t, "release", r.ID)
				}
			}
		}
	}
}

func TestApplyKeepsAClassThatHasUsedItsCodes(t *testing.T) {
	h := newRealHost(t)
	spec := h.classSpec(t, "class", "")
	made := h.must(t, "apply", "-f", spec, "--users", h.classList(t, 0, 3, 1), "--codes")
	h.must(t, "key", "set", made.People[1].Code, "--key", h.file(t, "own.pub", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0rH9T"))
	before, _ := h.booked()
	list := h.classList(t, 0, 3, 1)
	for _, flags := range [][]string{{"--users", list}, {"--users", list, "--codes"}, nil} {
		args := append([]string{"apply", "-f", spec}, flags...)
		plan := h.must(t, append(slices.Clone(args), "--dry-run")...)
		h.must(t, args...)
		if after, _ := h.booked(); plan.Action != "nothing" || after != before {
			t.Errorf("%q would do %q, and leaves\n%swant\n%s", flags, plan.Action, after, before)
		}
	}
	if _, _, errs := h.vcnctl(t.Context(), "apply", "-f", spec); !strings.Contains(errs, "from a list of people stay: student0-lind student1-lind") {
		t.Errorf("without the list it says: %s", errs)
	}
	now := h.must(t, "apply", "-f", spec, "--users", h.classList(t, 3, 4, 0), "--codes")
	if after, entries := h.booked(); entries != 2 || now.People[0].Code == "" {
		t.Errorf("another class leaves %s", after)
	}
}

func TestANamesakeGetsNoHomeOfAnotherPerson(t *testing.T) {
	h := newRealHost(t)
	h.must(t, "volume", "create", "course", "--size", "1GiB", "--project", "studio")
	first := h.file(t, "first.csv", "Name,Email\nWei Wang,ww101@uni.example\nTotal,1\n")
	second := h.file(t, "second.csv", "Name,Email\nWei Wang,wei.wang@uni.example\n")
	refused := func(args ...string) {
		t.Helper()
		if code, _, errs := h.vcnctl(t.Context(), append(args, second, "--codes")...); code != app.ExitUsage || !strings.Contains(errs, "namesake (Wei Wang, ww101@uni.example)") {
			t.Errorf("%q ends with %d: %s", args, code, errs)
		}
	}
	class := h.classSpec(t, "class", "home: {volume: course}")
	made := h.must(t, "reserve", "-f", class, "--users", first, "--codes")
	if len(made.Skipped) != 1 || made.Skipped[0].Line != 3 || made.Skipped[0].Reason == "" {
		t.Errorf("skipped is %+v", made.Skipped)
	}
	refused("user", "add", "class", "--users")
	code := h.must(t, "user", "add", "class", "wei-wang", "--codes").People[0].Code // the first one was lost
	h.must(t, "key", "set", code, "--key", h.file(t, "own.pub", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0rH9T"))
	h.must(t, "user", "key", "class", "wei-wang", "--key", h.file(t, "own.pub", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEhvQ0ZzU3h2bWZrZ0FwY1JzY3hYc2JpS0hQc0FhY1Qx"))
	refused("apply", "-f", class, "--users")
	h.must(t, "user", "remove", "class", "wei-wang")
	refused("user", "add", "class", "--users")
	refused("reserve", "next", "-f", class, "--start", time.Now().AddDate(0, 0, 14).Format("2006-01-02T15:04"), "--users")
	lab := h.classSpec(t, "lab", "")
	h.must(t, "reserve", "-f", lab, "--each", first, "--codes")
	refused("reserve", "-f", lab, "--each")
}

func TestAnInterruptEndsTheReadingOfStdin(t *testing.T) {
	for _, args := range [][]string{{"reserve", "x", "--for", "1h", "--users", "-"}, {"reserve", "-f", "-"}} {
		stdin, writer := io.Pipe()
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			writer.Write([]byte("name")) // it returns once the command reads
			cancel()
		}()
		home := t.TempDir()
		if code := Main(ctx, args, stdin, io.Discard, io.Discard, func(k string) string { return map[string]string{"HOME": home}[k] }); code != app.ExitInterrupted {
			t.Errorf("%q ends with %d", args, code)
		}
		writer.Close()
	}
}
