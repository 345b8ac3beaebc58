package version

import "strings"

// Number is the release that this source tree is, or will become. deploy/version reads this line.
const Number = "0.7"

// Previous is the release before Number. Only its hosts can run beside those of this one.
const Previous = "0.6"

// Commits has the commit of each earlier release, by its number.
var Commits = map[string]string{
	"0.1": "d7e2db09c666dd44d4c59ebf0310cf41549a3d1c",
	"0.2": "8f51829bcba5ab08e1bd5c3a1af026c876b17c37",
	"0.3": "73f6de8700da8628a51ec1b65793db72feb9dc1e",
	"0.4": "1f3f0fd6cba197db2f4c3cd603e46f49025650a6",
	"0.5": "d75cbe930e9749a8bd86f3284ee949f4b432d50f",
	"0.6": "a3e76d21525e6a44768944621662b6fa6efa4ce4",
}

// shortCommitMin is the length of the shortest commit that git prints.
const shortCommitMin = 7

// Display returns the version that a program has reported, for a message. Releases up to 0.4 report their commit,
// which it replaces with their number.
func Display(reported string) string {
	for number, commit := range Commits {
		if len(reported) >= shortCommitMin && strings.HasPrefix(commit, reported) {
			return number
		}
	}
	return reported
}

// Earlier returns the release of a reported version, if that is one before Number.
func Earlier(reported string) (release string, ok bool) {
	release, _, _ = strings.Cut(Display(reported), "+")
	_, ok = Commits[release]
	return release, ok
}
