package webui

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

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

// reserveCommand returns the command that books the same. It takes the key that vcnctl finds by itself.
func reserveCommand(w wanted, partial bool) string {
	words := []string{"vcnctl", "reserve", w.Name}
	add := func(flag, value string) {
		if value != "" && value != "0" {
			words = append(words, "--"+flag, value)
		}
	}
	add("project", w.Project)
	add("workers", strconv.Itoa(w.Workers[0].Count))
	shape := func(prefix string, n api.NodeShape) {
		add(prefix+"cpus", strconv.Itoa(n.CPUs))
		add(prefix+"memory", sizeText(n.Memory))
		add(prefix+"disk", sizeText(n.Disk))
	}
	shape("", w.Workers[0].NodeShape)
	shape("frontend-", w.Frontend)
	if w.Slot.Start != api.StartAsap {
		add("start", w.Slot.Start)
		add("zone", w.Slot.Zone)
	}
	add("for", w.Slot.For)
	add("repeat", w.Slot.Repeat)
	add("rolls", strings.Join(w.Rolls, ","))
	add("packages", strings.Join(w.Packages, ","))
	add("home", sizeText(w.Home))
	if w.Scratch != nil {
		add("scratch", sizeText(w.Scratch.Size))
		add("scratch-over", strconv.Itoa(w.Scratch.Over))
	}
	for _, m := range w.Volumes {
		add("volume", m.Name+":"+m.Mount)
	}
	add("expose", strings.Join(w.Expose, ","))
	if w.AtEnd != nil {
		add("at-end", w.AtEnd.Action)
		add("grace", w.AtEnd.Grace)
	}
	add("user", w.Own)
	if len(w.People.People) > 0 {
		add(map[bool]string{true: "each", false: "users"}[len(w.Each) > 0], "people.csv")
	}
	if len(w.Codes) > 0 {
		words = append(words, "--codes")
	}
	if partial && w.Several() {
		words = append(words, map[bool]string{true: "--those-that-fit", false: "--partial"}[len(w.Each) > 0])
	}
	return command(words...)
}

func sizeText(q api.Quantity) string {
	if q == 0 {
		return ""
	}
	return q.String()
}
