package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"

	"sigs.k8s.io/yaml"

	"vcn/daemon/config"
	"vcn/internal/durable"
)

// header begins each vcnd.yaml that this package writes. By it a second run knows that the address is not the operator's.
const header = "# Written by vcnd init or vcnd join."

// Applies reports whether init and join are to set the server up. That is so unless the operator has written an address
// into the configuration, and so looks after the host herself.
func Applies(configFile string) (bool, error) {
	c, err := readSettings(configFile)
	return err == nil && (c.Address == "" || isOurs(configFile)), err
}

func isOurs(configFile string) bool {
	text, _ := os.ReadFile(configFile) // readSettings reports a file that cannot be read
	return bytes.HasPrefix(text, []byte(header))
}

// readSettings reads a configuration without its defaults. A file that is missing or has only comments has no settings.
func readSettings(configFile string) (config.Config, error) {
	text, err := os.ReadFile(configFile)
	if errors.Is(err, fs.ErrNotExist) {
		return config.Config{}, nil
	}
	if asJSON, yamlErr := yaml.YAMLToJSON(text); err == nil && yamlErr == nil && string(asJSON) == "null" {
		return config.Config{}, nil
	}
	return config.Read(configFile)
}

// writeSettings replaces the configuration. A file with the operator's own settings is kept beside the new one,
// because her comments are not carried over.
func (s Server) writeSettings(c config.Config) error {
	text, err := yaml.Marshal(c)
	if err != nil {
		return fmt.Errorf("encode the configuration: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(s.ConfigFile), 0o755); err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	mode := fs.FileMode(0o644)
	if old, err := os.Stat(s.ConfigFile); err == nil {
		mode = old.Mode().Perm()
	}
	if own, _ := readSettings(s.ConfigFile); !reflect.ValueOf(own).IsZero() && !isOurs(s.ConfigFile) {
		kept := unusedName(s.ConfigFile + ".orig")
		old, err := os.ReadFile(s.ConfigFile)
		if err == nil {
			err = durable.WriteFile(kept, old, mode)
		}
		if err != nil {
			return fmt.Errorf("keep a copy of the configuration: %w", err)
		}
		s.say("Your settings in %s stay. The file as it was is %s.", s.ConfigFile, kept)
	}
	const intro = header + " You may edit it; \"man vcnd.yaml\" has every key.\n"
	if err := durable.WriteFile(s.ConfigFile, append([]byte(intro), text...), mode); err != nil {
		return fmt.Errorf("write the configuration: %w", err)
	}
	s.say("Wrote %s.", s.ConfigFile)
	return nil
}

// unusedName returns a path that no file has: the given one, or else that with a number.
func unusedName(path string) string {
	name := path
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprintf("%s.%d", path, n)
	}
}
