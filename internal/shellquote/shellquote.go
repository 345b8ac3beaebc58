package shellquote

import "strings"

// Quote returns a text in single quotes, even if it needs none.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
