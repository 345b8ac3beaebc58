package webui

import (
	"fmt"
	"html/template"
)

// iconPaths are line drawings on a grid of 24 by 24.
var iconPaths = map[string]string{
	"app":        "M6 3h13v18H6zM4 7h4M4 12h4M4 17h4M11 8h5M11 12h5",
	"approvals":  "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM8 12l3 3 5-6",
	"audit":      "M12 3l8 3v6c0 4-3 8-8 9-5-1-8-5-8-9V6z",
	"calendar":   "M4 6h16v14H4zM4 11h16M8 3v5M16 3v5",
	"clusters":   "M9 3h6v6H9zM3 15h6v6H3zM15 15h6v6h-6zM12 9v3M6 15v-3h12v3",
	"download":   "M12 4v11M7 11l5 5 5-5M4 20h16",
	"events":     "M3 12h4l3-7 4 14 3-7h4",
	"file":       "M6 3h8l5 5v13H6zM14 3v5h5",
	"files":      "M3 5h6l2 3h10v11H3z",
	"hosts":      "M3 4h18v7H3zM3 13h18v7H3zM7 7.5h1M7 16.5h1",
	"images":     "M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5",
	"mail":       "M3 5h18v14H3zM3 6l9 7 9-7",
	"offers":     "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM12 7v5l3 3",
	"people":     "M9 5a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM3 20c0-8 12-8 12 0M16 5c4 1 4 5 0 6M18 15c2 1 3 3 3 5",
	"profile":    "M12 3a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM4 21c0-9 16-9 16 0",
	"projects":   "M3 8h18v12H3zM9 8V4h6v4M3 13h18",
	"reserve":    "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM12 8v8M8 12h8",
	"rolls":      "M12 3l8 4v10l-8 4-8-4V7zM4 7l8 4 8-4M12 11v10",
	"terminal":   "M3 4h18v16H3zM7 9l3 3-3 3M13 15h4",
	"tokens":     "M7 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM11 12h10v4M17 12v3",
	"upload":     "M12 16V5M7 9l5-5 5 5M4 20h16",
	"usage":      "M4 4v16h16M9 16v-5M13 16V7M17 16v-3",
	"volumes":    "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
	"workspaces": "M3 11l9-8 9 8M5 10v10h5v-6h4v6h5V10",
}

// icon returns a drawing that stands beside a text, and says nothing to a screen reader.
func icon(name string) (template.HTML, error) {
	path, ok := iconPaths[name]
	if !ok {
		return "", fmt.Errorf("there is no icon %q", name)
	}
	return template.HTML(`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d="` + path + `"/></svg>`), nil
}
