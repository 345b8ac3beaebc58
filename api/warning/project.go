package warning

import "vcn/api"

// Rule is one of api.RuleWarnings.
func Rule(message string) api.Warning { return newf("rule", "%s", message) }

// Rules returns the warnings about lists of network rules.
func Rules(lists ...[]string) (all []api.Warning) {
	for _, rules := range lists {
		for _, message := range api.RuleWarnings(rules) {
			all = append(all, Rule(message))
		}
	}
	return all
}

// ShareMissing names a share that is granted to a project, and that no host has.
func ShareMissing(name string) api.Warning {
	return newf("share_missing", "no host offers the share %s now", name)
}

// LimitWithoutDevices names a limit for devices that no host has.
func LimitWithoutDevices(pool string) api.Warning {
	return newf("limit_without_devices", "no host has a pool of devices %s, so its limit has no effect", pool)
}

// PriceWithoutDevices names a price for devices that no host has.
func PriceWithoutDevices(pool string) api.Warning {
	return newf("price_without_devices", "no host has a pool of devices %s, so its price has no effect", pool)
}

// RecordsNearlyFull says that a project's records are near the site's limit.
func RecordsNearlyFull(use api.RecordsUse) api.Warning {
	return newf("records_nearly_full", "its records take %s, and at that limit it can book nothing new", use)
}

// UnknownCurrency names a currency that may be mistyped.
func UnknownCurrency(code string) api.Warning {
	return newf("unknown_currency", "vcn knows no currency %s in ISO 4217; correct a mistake soon, because past usage keeps its currency", code)
}
