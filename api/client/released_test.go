package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// This is the program in the manual of release 0.6, and it must keep compiling. The test of docs/howto/api.md runs today's.
func Example() {
	ctx := context.Background()
	c := must(client.New(client.Config{Hosts: []string{os.Getenv("HOST")}, CA: must(os.ReadFile("ca.crt")), Token: os.Getenv("TOKEN")}))
	defer c.Close()

	spec := api.Spec{Name: "ours", Slot: api.Slot{Start: api.StartAsap, For: "2h"}, Workers: []api.WorkerGroup{{Count: 2}},
		Rolls: []string{"slurm"}, Users: []api.User{{Name: "bob", Keys: []string{os.Getenv("KEY")}}}}
	fmt.Println(must(c.Offers(ctx, api.OfferRequest{Spec: spec, Hold: "0s"})).Items[0].Summary)
	r := must(c.Reserve(ctx, spec, client.NewKey())) // store the key to repeat the call after a crash

	for index := uint64(0); r.State == api.StateBooked || r.State == api.StateProvisioning; {
		var err error
		if r, index, err = c.Reservation(ctx, r.ID, index, time.Minute); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(r.Name, "is", r.State, "among", len(must(c.Reservations(ctx, "", false))))

	must(c.Change(ctx, r.ID, api.Change{Extend: new("1h")}, ""))
	_, err := c.Change(ctx, r.ID, api.Change{Workers: map[string]int{"compute": 200}}, "")
	if p, ok := errors.AsType[*api.Problem](err); ok {
		fmt.Println("200 workers:", p.Code)
	}

	must(c.Release(ctx, r.ID))
	var page api.EventList
	for !slices.ContainsFunc(page.Items, func(e api.Event) bool { return e.Kind == "reservation.ended" }) {
		page = must(c.Events(ctx, r.ID, page.Index, time.Minute))
	}
	fmt.Println(r.Name, "has ended")
}

// The manual of release 0.6 also names Update and OnStale, in its text.
func ExampleUpdate() {
	c := must(client.New(client.Config{Hosts: []string{os.Getenv("HOST")}, CA: must(os.ReadFile("ca.crt")), Token: os.Getenv("TOKEN"),
		OnStale: func(s client.Stale) { log.Println(s.Host, "has its state of", s.LastChange) }}))
	defer c.Close()

	err := client.Update(context.Background(), func(ctx context.Context) error {
		r, _, err := c.Reservation(ctx, "ours", 0, 0)
		if err != nil {
			return err
		}
		_, err = c.Change(ctx, r.ID, api.Change{Packages: new(append(r.Spec.Packages, "gfortran"))}, "")
		return err
	})
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
