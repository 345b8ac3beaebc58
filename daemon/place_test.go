package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"vcn/api"
	"vcn/internal/place"
)

func TestTargetOfACopiedDataDirectoryServesNothing(t *testing.T) {
	first := firstHost(t)
	if _, err := Init(first, goodInit()); err != nil {
		t.Fatal(err)
	}
	copied := Config{Name: first.Name, Address: "127.0.0.9", Classes: []api.Class{api.ClassStorage}, DataDir: filepath.Join(t.TempDir(), "data")}
	if err := errors.Join(copied.complete(), os.CopyFS(copied.DataDir, os.DirFS(first.DataDir))); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if _, refused := errors.AsType[*place.Refusal](RunTarget(ctx, copied, quiet())); !refused {
		t.Error("the target process of the copy has run")
	}
}
