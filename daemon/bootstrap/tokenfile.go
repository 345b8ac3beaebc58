package bootstrap

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"vcn/internal/durable"
)

// writeToken keeps the operator's token in a new file, durably.
func writeToken(path, token string) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("--token-file: %q: want a file that does not exist yet", path)
	}
	if err != nil {
		return fmt.Errorf("--token-file: %q: want a new file in a directory that can be written: %w", path, err)
	}
	_, err = f.WriteString(token + "\n")
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = durable.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("--token-file: %q: write operator's token: %w", path, err), os.Remove(path))
	}
	return nil
}
