package fake_test

import (
	"testing"

	"vcn/hostops/fake"
	"vcn/hostops/hosttest"
)

func TestDisksConform(t *testing.T) {
	one, other := fake.New(fake.Config{}), fake.New(fake.Config{})
	defer one.Close()
	defer other.Close()
	hosttest.TestDisks(t, one.Images(), other.Images())
}
