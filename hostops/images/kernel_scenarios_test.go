//go:build rooted && scenarios

package images

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/rolls"
)

// The roll is a project's, so the kernel also boots the machine that applies it.
func TestDebiansFullKernelBootsANode(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	catalog = catalog.With(&rolls.Roll{Name: "studio-gpu", Version: "1", Project: "studio", Files: map[string][]byte{"s.sh": []byte("#!/bin/sh\nuname -r\n")},
		Apply: map[string]rolls.Apply{rolls.AnyAppliance: {Kernel: "linux-image-amd64", Scripts: []string{"s.sh"}}}})
	recipe, err := catalog.Resolve([]string{"studio-gpu"}, rolls.ApplianceFrontend)
	if err != nil {
		t.Fatal(err)
	}
	for _, system := range rolls.Systems() {
		t.Run(system.String(), func(t *testing.T) {
			runtime.LockOSThread() // see boot
			defer runtime.UnlockOSThread()
			ctx, cancel := context.WithTimeout(t.Context(), 40*time.Minute)
			defer cancel()
			im, err := sharedStore(ctx, t).Build(ctx, hostops.BuildSpec{Recipe: recipe.On(system)}, func(l string) { t.Log(l) })
			if err != nil {
				t.Fatal(err)
			}
			kernel := im.Manifest.Kernel
			if strings.Contains(kernel, "cloud") || !strings.HasSuffix(im.Manifest.Output, "\n"+kernel) {
				t.Fatalf("the image has the kernel %s, and its script has printed %q", kernel, im.Manifest.Output)
			}
			ctx, cancel = context.WithTimeout(ctx, 10*time.Minute)
			defer cancel()
			f := bedOf(t, recipe.On(system), im).boot(ctx, "alice")
			f.says(ctx, "vcn: phase users")
			f.want(ctx, "alice", "uname -r; sudo modprobe drm && echo it has the base of graphics drivers", kernel+"\nit has the base of graphics drivers")
		})
	}
}
