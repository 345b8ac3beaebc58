package httpapi

import (
	"testing"

	"vcn/api"
)

func TestRefusalOfAnOperatorTokenHasTheRightArticle(t *testing.T) {
	var b bearer
	b.Kind = api.TokenOperator
	if got := wrongKind(b, "").Detail; got != "an operator token may not do this" {
		t.Errorf("got %q", got)
	}
}
