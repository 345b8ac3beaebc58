package remote

import "testing"

func TestProxyCommandIsQuotedForItsSystem(t *testing.T) {
	for system, want := range map[string]string{
		"linux":   `'C:\My 100%%\vcnctl' relay 'a="b\"' 'c\'`,
		"windows": `"C:\My 100%%\vcnctl" relay "a=\"b\\\"" "c\\"`,
	} {
		if got := proxyCommand(system, []string{`C:\My 100%\vcnctl`, "relay", `a="b\"`, `c\`}); got != want {
			t.Errorf("%s: %s, want %s", system, got, want)
		}
	}
}
