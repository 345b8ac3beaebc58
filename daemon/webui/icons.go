package webui

import (
	"fmt"
	"html/template"
)

// iconPaths are line drawings on a grid of 24 by 24.
var iconPaths = map[string]string{
	"app":         "M6 3h13v18H6zM4 7h4M4 12h4M4 17h4M11 8h5M11 12h5",
	"approvals":   "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM8 12l3 3 5-6",
	"audit":       "M8 3h8v4H8zM8 5H5v16h14V5h-3M9 14l2 2 4-5",
	"autoscaling": "M4 20v-4h4v4zM10 20v-8h4v8zM16 20V5h4v15zM4 11l7-7M7 4h4v4",
	"calendar":    "M4 6h16v14H4zM4 11h16M8 3v5M16 3v5",
	"chart":       "M4 4v16h16M8 15h.2M11 11h.2M13 15h.2M15 9h.2M18 11h.2M19 6h.2",
	"clusters":    "M9 3h6v6H9zM3 15h6v6H3zM15 15h6v6h-6zM12 9v3M6 15v-3h12v3",
	"dna":         "M7 3c0 9 10 9 10 18M17 3c0 9-10 9-10 18M7.5 5h9M9.5 8.5h5M9.5 15.5h5M7.5 19h9",
	"download":    "M12 4v11M7 11l5 5 5-5M4 20h16",
	"events":      "M3 12h4l3-7 4 14 3-7h4",
	"file":        "M6 3h8l5 5v13H6zM14 3v5h5",
	"files":       "M3 5h6l2 3h10v11H3z",
	"flask":       "M9 3h6M10 3v7l-6 11h16l-6-11V3M7 16h10",
	"globe":       "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM3 12h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18z",
	"gpu":         "M6 6h12v12H6zM10 10h4v4h-4zM9 3v3M15 3v3M9 18v3M15 18v3M3 9h3M3 15h3M18 9h3M18 15h3",
	"help":        "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM9.5 9.5a2.5 2.5 0 1 1 4 2c-1 .7-1.5 1-1.5 2M12 16.5v.2",
	"hosts":       "M3 4h18v7H3zM3 13h18v7H3zM7 7.5h1M7 16.5h1",
	"jobs":        "M3 6l2 2 3-4M11 6h10M4 12h3M11 12h10M4 18h3M11 18h10",
	"mail":        "M3 5h18v14H3zM3 6l9 7 9-7",
	"molecule":    "M10 7l5 3v6l-5 3-5-3v-6zM15 10l3.3-2.5M20 4a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM10 7V3M15 16l4 3",
	"mpi":         "M3 3h6v6H3zM15 3h6v6h-6zM3 15h6v6H3zM15 15h6v6h-6zM9 6h6M9 18h6M6 9v6M18 9v6",
	"notebook":    "M6 3h13v18H6zM4 7h4M4 12h4M4 17h4M11 8l2 2-2 2M13 16h3",
	"overview":    "M4 4h7v9H4zM14 4h6v5h-6zM4 16h7v4H4zM14 12h6v8h-6z",
	"people":      "M9 5a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM3 20c0-8 12-8 12 0M16 5c4 1 4 5 0 6M18 15c2 1 3 3 3 5",
	"policy":      "M4 7h9M17 7h3M13 5h4v4h-4zM4 17h3M11 17h9M7 15h4v4H7z",
	"profile":     "M12 3a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM4 21c0-9 16-9 16 0",
	"projects":    "M3 8h18v12H3zM9 8V4h6v4M3 13h18",
	"reserve":     "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM12 8v8M8 12h8",
	"search":      "M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13zM15.5 15.5L20 20",
	"support":     "M4 5h16v11h-9l-4 4v-4H4z",
	"terminal":    "M3 4h18v16H3zM7 9l3 3-3 3M13 15h4",
	"tokens":      "M8 12a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM11 13l9-9M16 8l3 3",
	"upload":      "M12 16V5M7 9l5-5 5 5M4 20h16",
	"usage":       "M4 4v16h16M9 16v-5M13 16V7M17 16v-3",
	"volumes":     "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
	"workspaces":  "M3 11l9-8 9 8M5 10v10h5v-6h4v6h5V10",
}

// icon returns a drawing that stands beside a text, and says nothing to a screen reader.
func icon(name string) (template.HTML, error) {
	path, ok := iconPaths[name]
	if !ok {
		return "", fmt.Errorf("there is no icon %q", name)
	}
	return template.HTML(`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d="` + path + `"/></svg>`), nil
}
