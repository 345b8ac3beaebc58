package rolls

import (
	"bytes"
	"testing"
)

func TestCommonFilesChangeNoSeed(t *testing.T) {
	c := realish(t)
	recipes := map[string]Recipe{"frontend": mustResolve(t, c, "frontend", "slurm"), "worker": mustResolve(t, c, "worker", "slurm")}
	alone := testCluster(t, recipes["frontend"], recipes["worker"])
	together := alone
	together.Common = &Common{}
	for _, n := range alone.Nodes {
		r := recipes[n.Role]
		want, err := Render(alone, n.Name, r, testManifest(r))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Render(together, n.Name, r, testManifest(r)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s gets another seed: %v", n.Name, err)
		}
	}
}

func TestAFileIsCommonUnlessItDependsOnItsNode(t *testing.T) {
	r := mustResolve(t, realish(t), "worker", "slurm")
	cl := testCluster(t, r)
	cl.Common = &Common{}
	for text, common := range map[string]bool{
		`{{range .Nodes}}{{secretNode "hostkey.pub" .Name}}{{end}}`: true,
		`{{range .Nodes}}{{$.Node.Name}}{{end}}`:                    false,
		`{{secret "hostkey"}}`:                                      false,
		`{{secretNode "hostkey" ""}}`:                               false,
	} {
		f := File{FileSpec{Source: "f"}, &Roll{Name: BaseRoll, Files: map[string][]byte{"f": []byte(text)}}}
		var got [2][]byte
		for i, node := range []string{"compute-0", "compute-1"} {
			x, err := newRenderer(cl, node, r, testManifest(r))
			if err == nil {
				got[i], err = x.file(f, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if once := &got[0][0] == &got[1][0]; once != common || bytes.Equal(got[0], got[1]) != common {
			t.Errorf("%s: rendered once: %v, as %q", text, once, got)
		}
	}
}
