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

// onEachSystem runs a test for each system, with the recipe of a frontend that has the roll.
func onEachSystem(t *testing.T, catalog *rolls.Catalog, roll string, limit time.Duration, test func(context.Context, *testing.T, rolls.System, rolls.Recipe)) {
	recipe, err := catalog.Resolve([]string{roll}, rolls.ApplianceFrontend)
	if err != nil {
		t.Fatal(err)
	}
	for _, system := range rolls.Systems() {
		t.Run(system.String(), func(t *testing.T) {
			runtime.LockOSThread() // see boot
			defer runtime.UnlockOSThread()
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			test(ctx, t, system, recipe.On(system))
		})
	}
}

// The roll is a project's, so the kernel also boots the machine that applies it.
func TestDebiansFullKernelBootsANode(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	catalog = catalog.With(&rolls.Roll{Name: "studio-gpu", Version: "1", Project: "studio", Files: map[string][]byte{"s.sh": []byte("#!/bin/sh\nuname -r\n")},
		Apply: map[string]rolls.Apply{rolls.AnyAppliance: {Kernel: "linux-image-amd64", Scripts: []string{"s.sh"}}}})
	onEachSystem(t, catalog, "studio-gpu", 40*time.Minute, func(ctx context.Context, t *testing.T, _ rolls.System, recipe rolls.Recipe) {
		im, err := sharedStore(ctx, t).Build(ctx, hostops.BuildSpec{Recipe: recipe}, func(l string) { t.Log(l) })
		if err != nil {
			t.Fatal(err)
		}
		kernel := im.Manifest.Kernel
		if strings.Contains(kernel, "cloud") || !strings.HasSuffix(im.Manifest.Output, "\n"+kernel) {
			t.Fatalf("the image has the kernel %s, and its script has printed %q", kernel, im.Manifest.Output)
		}
		ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
		defer cancel()
		f := bedOf(t, recipe, im).boot(ctx, "alice")
		f.says(ctx, "vcn: phase users")
		f.want(ctx, "alice", "uname -r; sudo modprobe drm && echo it has the base of graphics drivers", kernel+"\nit has the base of graphics drivers")
	})
}

// withDeadGPU shows the roll a GPU that the driver does not find, and prints why the node is not ready then.
const withDeadGPU = `/etc/vcn/ready.d/*-gpu
mkdir -p /run/pci/gpu; echo 0x10de >/run/pci/gpu/vendor; echo 0x030200 >/run/pci/gpu/class
mount --bind /run/pci /sys/bus/pci/devices
systemctl restart --no-block vcn-nvidia
timeout 300 sh -c "until grep -qs started /run/vcn-nvidia; do sleep 1; done"
why=$(/etc/vcn/ready.d/*-gpu) || echo "$why" | grep -o "the driver.*GPUs"`

// No GPU is at hand. So the test ends where the kernel runs the module, which says that it finds none.
func TestNVIDIAsModuleIsBuiltWithTheImage(t *testing.T) {
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	nvidia, err := catalog.Get("nvidia")
	if err != nil {
		t.Fatal(err)
	}
	// A frontend can boot alone, so it stands in for a worker.
	catalog = catalog.With(&rolls.Roll{Name: "gpu", Version: "1", Files: nvidia.Files, Apply: map[string]rolls.Apply{rolls.AnyAppliance: nvidia.Apply[rolls.ApplianceWorker]}})
	onEachSystem(t, catalog, "gpu", 60*time.Minute, func(ctx context.Context, t *testing.T, system rolls.System, recipe rolls.Recipe) {
		cfg := sharedStore(ctx, t).cfg
		lines, err := cfg.origin(system).lines(ctx)
		if err != nil {
			t.Fatal(err)
		}
		cfg.Dir, cfg.CacheDir = t.TempDir(), cfg.CacheDir+"-non-free"
		for _, l := range lines {
			cfg.Sources = append(cfg.Sources, l+" contrib non-free non-free-firmware")
		}
		s, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		im, err := s.Build(ctx, hostops.BuildSpec{Recipe: recipe}, func(l string) { t.Log(l) })
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("the image has %d MiB", im.SizeBytes>>20)
		b := bedOf(t, recipe, im)
		b.uefi = true
		f := b.boot(ctx, "alice")
		f.says(ctx, "vcn: phase users")
		f.want(ctx, "alice", "sudo systemctl start vcn-nvidia && test -x /usr/bin/nvidia-smi && ! sudo modprobe nvidia 2>/dev/null && "+
			"sudo dmesg | grep -o -m 1 'NVRM: No NVIDIA GPU found'", "NVRM: No NVIDIA GPU found")
		const option = "NVreg_OpenRmEnableUnsupportedGpus"
		f.want(ctx, "alice", "{ /sbin/modprobe --show-depends nvidia; /sbin/modinfo -p nvidia; } | grep -o '"+option+"[=1]*'", option+"=1\n"+option)
		f.want(ctx, "alice", "! /usr/lib/vcn/cuda-check 2>/dev/null", "CUDA cannot start: error 100, no CUDA-capable device is detected")
		f.want(ctx, "alice", "sudo sh -ec '"+withDeadGPU+"'", "the driver has started 0 of 1 GPUs")
	})
}
