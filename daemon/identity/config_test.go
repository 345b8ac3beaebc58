package identity

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAHostKeepsItsNameWhenItsMachineIsRenamed(t *testing.T) {
	dir := t.TempDir()
	if err := Save(dir, Identity{Name: "as-it-joined"}); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "vcnd.yaml")
	for setting, want := range map[string]string{"": "as-it-joined", "name: other": "other"} {
		if err := os.WriteFile(path, []byte("address: 10.0.0.1\ndataDir: "+dir+"\n"+setting), 0o600); err != nil {
			t.Fatal(err)
		}
		if c, err := LoadConfig(path); err != nil || c.Name != want {
			t.Errorf("with %q the name is %q, want %q; error: %v", setting, c.Name, want, err)
		}
	}
}
