package webui

import (
	"bytes"
	"encoding/json"
	"slices"

	"go.yaml.in/yaml/v3"

	"vcn/api"
)

// specText returns a specification as a person would write it: in the order of the
// documentation, without what is empty.
func specText(s api.Spec) string {
	text, err := json.Marshal(s)
	var doc yaml.Node
	if err == nil {
		err = yaml.Unmarshal(text, &doc) // JSON is YAML, and keeps its order so
	}
	if err != nil {
		return "# " + err.Error()
	}
	plain(&doc)
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(&doc); err != nil {
		return "# " + err.Error()
	}
	return b.String()
}

// plain removes the quotes of JSON, and empty mappings. Small mappings stay on one line.
func plain(n *yaml.Node) {
	if n.Kind == yaml.MappingNode {
		var kept []*yaml.Node
		for i := 0; i+1 < len(n.Content); i += 2 {
			if v := n.Content[i+1]; v.Kind != yaml.MappingNode || len(v.Content) > 0 {
				kept = append(kept, n.Content[i], v)
			}
		}
		n.Content = kept
	}
	for _, c := range n.Content {
		plain(c)
	}
	n.Style = 0
	flat := !slices.ContainsFunc(n.Content, func(c *yaml.Node) bool { return c.Kind != yaml.ScalarNode || len(c.Value) > 40 })
	if n.Kind != yaml.ScalarNode && flat {
		n.Style = yaml.FlowStyle
	}
}

// reserveCommands returns the commands that do what the form does. Flags cannot say all of a cluster that is
// reserved again, so its command takes the file.
func reserveCommands(f reserveForm, w wanted) (out []string) {
	if w.NewVolume != nil {
		out = w.newVolumeCommands()
	}
	if f.Any(againField) {
		return append(out, "vcnctl reserve -f spec.yaml")
	}
	return append(out, reserveCommand(w, f.Any("partial")))
}

// reserveCommand returns the command that books the same. It takes the key that vcnctl finds by itself.
func reserveCommand(w wanted, partial bool) string {
	words := []string{"vcnctl", "reserve", w.Name}
	for _, field := range formFields {
		if field.flags != nil {
			words = append(words, field.flags(w)...)
		}
	}
	if partial && w.Several() {
		words = append(words, map[bool]string{true: "--those-that-fit", false: "--partial"}[len(w.Each) > 0])
	}
	return command(words...)
}
