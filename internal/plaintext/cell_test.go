package plaintext

import "testing"

func TestCellQuotesEachBeginningOfAFormula(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "a-b=c": "a-b=c", "2030-01-01": "2030-01-01", "ä+b": "ä+b",
		"=1": "'=1", " =1": "' =1", `"@x`: `'"@x`, "\t+1": "' +1", "＝1": "'＝1", "a;=1": "a;'=1", "1, -2": "1,' -2",
		"=1;=2,,@3;": "'=1;'=2,,'@3;", ",=1": ",'=1", "a,\u00a0\"－1": "a,'\u00a0\"－1", "a, b=c; ": "a, b=c; ",
	} {
		if got := Cell(text); got != want {
			t.Errorf("Cell(%q) = %q, want %q", text, got, want)
		}
	}
}
