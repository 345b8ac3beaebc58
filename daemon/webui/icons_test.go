package webui

import (
	"testing"

	"vcn/api/blueprint"
)

func TestEachIconOfBlueprintsHasADrawing(t *testing.T) {
	for _, name := range blueprint.Icons {
		if _, err := icon(name); err != nil {
			t.Error(err)
		}
	}
}
