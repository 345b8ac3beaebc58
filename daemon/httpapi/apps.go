package httpapi

import "vcn/api"

// appsFor returns the applications that an account may open.
func appsFor(apps []api.RollApp, admin bool) (out []api.App) {
	for _, a := range apps {
		if admin || !a.Admins {
			out = append(out, a.App)
		}
	}
	return out
}
