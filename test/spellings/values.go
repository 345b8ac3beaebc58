package spellings

import (
	"regexp"
	"strings"
)

// valueKinds has the ways in which people and programs write each kind of value, right or wrong.
var valueKinds = []struct {
	shape     *regexp.Regexp
	spellings []string
}{
	{regexp.MustCompile(`^\d+$`), []string{
		"0", "1", "-1", "+4", "010", "0x4", "1_0", "4.0", "4.000", "500.000", "4,000", "1e3", "1.5", "999", "100000", "unlimited",
	}},
	{regexp.MustCompile(`^\d+[KMGT]iB$`), []string{
		"0", "8G", "8gb", "8Gb", "8 GB", "8Gi", "8gib", "8192MiB", "8589934592B", "8.5GiB", "8,5GiB", "8.125GiB", "8,000MiB", "0.125TiB",
		"100mib", "8GiB/s", "unlimited",
	}},
	{regexp.MustCompile(`^\d+[smhdwy]$`), []string{
		"0", "0s", "500ms", "30m", "30 min", "1.500m", "1h30m", "1:30", "1.500h", "1,5h", "1 day and 6 hours", "1.250d", "2w", "1y", "never", "unlimited",
	}},
	{regexp.MustCompile(`^\d{4}-\d\d-\d\d`), []string{
		"2030-12-02", "2030-12-02T09:00", "2030-12-02 09:00", "2030-12-02T09:00Z", "2030-12-02T09:00:00.500Z", "2030-12-02T09:00:00+05:30",
		"2030-12-02T09:00+0100", "2030-10-27T02:30", "2030-12", "tomorrow", "asap", "now", "never",
	}},
	{regexp.MustCompile(`^(true|false)$`), []string{"true", "false", "yes", "off", "1"}},
}

// respellings returns a value with its amount in other spellings. The amount is what follows the last "=".
func respellings(value string) (all []string) {
	cut := strings.LastIndex(value, "=") + 1
	for _, kind := range valueKinds {
		if kind.shape.MatchString(value[cut:]) {
			for _, spelling := range kind.spellings {
				all = append(all, value[:cut]+spelling)
			}
		}
	}
	return all
}

// slips returns a value as careless scripts pass it.
func slips(value string) []string {
	return []string{strings.ToUpper(value), " " + value + " ", value + ","}
}

var lastNumber = regexp.MustCompile(`\d(\D*)$`)

// another returns a value of the same form with another number, if it has one.
func another(value string) string { return lastNumber.ReplaceAllString(value, "9$1") }
