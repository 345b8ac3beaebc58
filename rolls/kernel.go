package rolls

import "fmt"

// CloudKernel is the kernel of the roll base. It is small and starts fast, and lacks most drivers of
// real hardware.
const CloudKernel = "linux-image-cloud-amd64"

// Kernel returns the package that takes the place of CloudKernel, if a roll names one. Of two sections
// of a roll the more specific one counts.
func (r Recipe) Kernel() (k Entry) {
	r.each(func(roll *Roll, a Apply) {
		if a.Kernel != "" {
			k = Entry{roll, a.Kernel}
		}
	})
	return k
}

// kernelClashes refuses two rolls that want different kernels on one node.
func (r Recipe) kernelClashes() error {
	want := r.Kernel()
	for i := range r.Rolls {
		if k := (Recipe{Appliance: r.Appliance, Rolls: r.Rolls[i : i+1]}).Kernel(); k.Name != "" && k.Name != want.Name {
			return &ResolveError{Kind: ErrClash, Detail: fmt.Sprintf("%s wants the kernel %s and %s wants %s on %s", k.Roll.Name, k.Name, want.Roll.Name, want.Name, r.Appliance)}
		}
	}
	return nil
}
