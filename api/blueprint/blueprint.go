package blueprint

import (
	"embed"
	"fmt"
	"strings"

	"vcn/api"
)

//go:embed *.yaml
var files embed.FS

// Blueprint is a specification without users.
type Blueprint struct {
	Name        string
	Description string // the text's first line
	Icon        string // of the comment "icon: NAME"
	Group       string // of the comment "group: HEADING"
	Text        string // YAML with comments
	Spec        api.Spec
}

// All returns the blueprints by name. The caller may change them.
func All() ([]Blueprint, error) {
	entries, err := files.ReadDir(".")
	if err != nil {
		return nil, fmt.Errorf("list blueprints: %w", err)
	}
	var all []Blueprint
	for _, e := range entries {
		text, err := files.ReadFile(e.Name())
		if err != nil {
			return nil, fmt.Errorf("read blueprint: %w", err)
		}
		b, err := Read(strings.TrimSuffix(e.Name(), ".yaml"), string(text))
		if err != nil {
			return nil, err
		}
		all = append(all, b)
	}
	return all, nil
}
