package api

import (
	"encoding/json"
	"os"
	"regexp"
	"testing"
)

// The script testdata/cloud-init.py has recorded the verdicts, one for each place of a typo in a text.
func TestUserDataIsRefusedIfCloudInitDropsIt(t *testing.T) {
	var recorded struct{ Verdicts map[string]map[string]string }
	file, err := os.ReadFile("testdata/cloud-init.json")
	if err == nil {
		err = json.Unmarshal(file, &recorded)
	}
	if err != nil || len(recorded.Verdicts) == 0 {
		t.Fatalf("no verdicts: %v", err)
	}
	stricter := regexp.MustCompile(`\|\n +\t`) // only Go's parser refuses a tab at the start of a block
	for whole, typos := range recorded.Verdicts {
		for typo, verdicts := range typos {
			for i, verdict := range verdicts {
				text := "#cloud-config\n" + whole[:i] + typo + whole[i:]
				errs, _ := Spec{UserData: text}.CheckUserData()
				refused := len(errs) > 0 || userDataFault(text) != ""
				if dropped := verdict == 'x'; refused != (dropped || stricter.MatchString(text)) {
					t.Errorf("%q: refused is %v, dropped is %v", text, refused, dropped)
				}
			}
		}
	}
}
