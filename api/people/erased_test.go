package people

import (
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
)

func TestAHomeWhosePersonIsErasedGoesToNoNamesake(t *testing.T) {
	k := Known{Homes: []api.Home{{Account: "wei-wang", Erased: true}}}
	const byName, byLogin = "name,mail\nWei Wang,ww2@uni.example\n", "name,login\nWei Wang,wei-wang\n"
	if _, err := k.Read(t.Context(), []byte(byName), fstest.MapFS{}, AccountSizeMax); err == nil || !strings.Contains(err.Error(), "erased") {
		t.Errorf("a name alone: %v", err)
	}
	k.Apart = true
	for text, want := range map[string]string{byName: "ww2", byLogin: "wei-wang"} {
		if list, err := k.Read(t.Context(), []byte(text), fstest.MapFS{}, AccountSizeMax); err != nil || list.People[0].Account != want {
			t.Errorf("%q: %+v, %v, want %s", text, list.People, err, want)
		}
	}
}
