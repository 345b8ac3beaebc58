package target

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/internal/place"
)

func TestTargetOfACopiedDataDirectoryServesNothing(t *testing.T) {
	first := config.Config{Name: "h1", Address: "127.0.0.8", DataDir: filepath.Join(t.TempDir(), "data")}
	if err := first.Complete(); err != nil {
		t.Fatal(err)
	}
	if err := identity.Create(first, &identity.Identity{Name: first.Name}); err != nil {
		t.Fatal(err)
	}
	copied := config.Config{Name: first.Name, Address: "127.0.0.9", Classes: []api.Class{api.ClassStorage}, DataDir: filepath.Join(t.TempDir(), "data")}
	if err := errors.Join(copied.Complete(), os.CopyFS(copied.DataDir, os.DirFS(first.DataDir))); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if _, refused := errors.AsType[*place.Refusal](Run(ctx, copied, slog.New(slog.DiscardHandler))); !refused {
		t.Error("the target process of the copy has run")
	}
}
