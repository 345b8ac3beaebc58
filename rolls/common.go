package rolls

import (
	"sync"
	"text/template"
)

// Common keeps the files that are the same for all nodes of one image. Such files name each node, so to render them
// for each node would take time by the square of a cluster's size. It is good for one value of Cluster.
type Common struct{ files sync.Map }

type commonKey struct{ recipe, roll, text string }

// commonData is the part of Data that a common file may read. A template that asks for more fails on it.
type commonData struct {
	Frontend                  Node
	Nodes, Workers, DataNodes []Node
}

// file returns the content of a seed file that has a template.
func (x *renderer) file(f File, u *User) ([]byte, error) {
	text := string(f.Content())
	if common := x.cluster.Common; common != nil && u == nil {
		once, _ := common.files.LoadOrStore(commonKey{x.man.Recipe, f.Roll.Name, text}, sync.OnceValues(func() ([]byte, error) { return x.commonFile(f, text) }))
		if b, err := once.(func() ([]byte, error))(); err == nil {
			return b, nil
		}
	}
	return x.execute(f.Roll, f.Source, text, u)
}

// commonFile runs a template without anything that tells one node from another.
func (x *renderer) commonFile(f File, text string) ([]byte, error) {
	t, err := parseTemplate(f.Source, text)
	if err != nil {
		return nil, err
	}
	t.Funcs(template.FuncMap{"secretNode": func(ref, node string) (string, error) {
		if node == "" { // its own
			return "", ErrSecret
		}
		b, err := x.lookup(f.Roll, ref, node, "")
		return string(b), err
	}})
	var w limitedBuffer
	err = t.Execute(&w, commonData{x.data.Frontend, x.data.Nodes, x.data.Workers, x.data.DataNodes})
	return w.Bytes(), err
}
