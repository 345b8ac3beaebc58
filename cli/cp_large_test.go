//go:build programs && scenarios

package cli

import "testing"

func TestTwoGiBAreCopiedOverTwoBreaks(t *testing.T) { copyOverTwoBreaks(t, 2<<30) }
