package cli

import (
	"fmt"
	"io"
	"net/http"
	"slices"

	"vcn/api"
	"vcn/rolls"
)

// rollRoutes has the rolls of a host.
func (f *fakeAPI) rollRoutes(m *http.ServeMux) {
	slurm := api.Roll{Name: "slurm", Version: "1.0", Description: "Slurm scheduler", Requires: []string{"base", "home"}, Appliances: []string{"frontend", "worker"},
		Adds: []api.RollSize{{Appliance: "frontend", Size: 35 << 20, SizeBytes: 35 << 20, BootSeconds: new(3)}, {Appliance: "worker", Size: 27_500_000, SizeBytes: 27_500_000}}}
	var added []api.Roll
	m.HandleFunc("GET "+api.PathRolls, func(w http.ResponseWriter, r *http.Request) {
		fakeAnswer(w, 200, api.List[api.Roll]{Items: append(slices.Clone(added), slurm)})
	})
	m.HandleFunc("POST "+api.PathRolls, func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		got, err := rolls.LoadArchive(b)
		if err != nil || r.Header.Get("Content-Type") != "application/gzip" {
			fakeProblem(w, 422, api.CodeInvalid, fmt.Sprint("no archive of a roll: ", err), "")
			return
		}
		if len(added) > 0 && added[0].Digest != got.Digest() {
			fakeProblem(w, 409, api.CodeConflict, "there is a roll "+got.ID()+" with another content", "raise the version in roll.yaml")
			return
		}
		added = []api.Roll{{Name: got.Name, Version: got.Version, Description: got.Description, Appliances: got.Appliances(), Digest: got.Digest(), Added: &fakeNow, AddedBy: "an operator"}}
		fakeAnswer(w, 201, added[0])
	})
	m.HandleFunc("POST "+api.PathRollChecks, func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		got, err := rolls.LoadArchive(b)
		if err != nil || slices.Contains(got.Apply["*"].Packages, "hello") {
			fakeAnswer(w, 422, api.Invalid("the roll cannot be added: no such package: hello", []api.FieldError{{Field: "roll.yaml: apply.*.packages[0]", Value: "hello", Want: "perhaps jello"}}))
			return
		}
		fakeAnswer(w, 200, api.Roll{Notes: append(got.Notes(), "Its packages on debian-13 are not checked.")})
	})
	m.HandleFunc("DELETE "+api.PathRolls+"/{ref}", func(w http.ResponseWriter, r *http.Request) {
		if ref := r.PathValue("ref"); ref != "render@1.2" {
			fakeProblem(w, 409, api.CodeConflict, "roll "+ref+" comes with vcn", "")
			return
		}
		added = nil
		w.WriteHeader(204)
	})
	m.HandleFunc("GET "+api.PathRolls+"/{ref}", func(w http.ResponseWriter, r *http.Request) {
		if ref := r.PathValue("ref"); ref != "slurm" && ref != "slurm@1.0" {
			fakeProblem(w, 404, api.CodeNotFound, "no such roll: "+ref+": there is slurm", "")
			return
		}
		one := slurm
		one.Digest, one.Conflicts = "5eed", []string{"htcondor"}
		one.Apps = []api.RollApp{{App: api.App{Name: "queue", Title: "Open the queue", Admins: true}, Port: 8080, Path: "/jobs"}}
		one.Brings = []api.RollPart{
			{Appliance: "*", Packages: []string{"munge"}, Files: []string{"/etc/munge/munge.key", "/etc/slurm/slurm.conf"}, Services: []string{"munge.service"},
				Scripts: []string{"pmix.sh"}},
			{Appliance: "frontend", Packages: []string{"slurmctld", "slurm-client"}, Services: []string{"slurmctld.service"}},
		}
		fakeAnswer(w, 200, one)
	})
}
