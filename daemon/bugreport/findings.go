package bugreport

import (
	"regexp"
	"slices"
	"strings"

	"vcn/api"
)

// findingPhrases are the words by which docs/reference/doctor.md knows the findings that may have a user's words.
var findingPhrases = []string{
	"the image of", "has made no step", "was to be provisioned", "was to begin", "was to end", "does not end", "stands still",
	"was to be usable", "has nodes that do not boot", "the latest change of",
	"the control state was restored", "things that no reservation names", "that the restored control state does not know",
	"the recovery waits for the answer of", "the recovery lacks the answer of", "the hosts know of",
	"is held back until hosts report that nothing of it runs", "cannot be kept as things are",
	"the backups of", "are behind", "the last snapshot of", "was not made", "is not in the repository any more",
	"the repository of backups cannot be read", "the repository of backups cannot be pruned",
}

// causePhrases are causes that findings quote from the system and from other programs.
var causePhrases = []string{
	"connection refused", "connection reset", "no route to host", "no such host", "i/o timeout", "no answer in time", "certificate",
	"permission denied", "access denied", "signature", "wrong password", "already locked",
	"no space left on device", "input/output error", "read-only file system", "no such file or directory", "cannot allocate memory",
}

var (
	knownPhrase = regexp.MustCompile(`(?i)\b(` + strings.Join(slices.Concat(findingPhrases, causePhrases), "|") + `)\b`)
	// clusterName matches PROJECT/CLUSTER.
	clusterName = regexp.MustCompile(`(^|[ (])[a-z][a-z0-9-]*/[a-z][a-z0-9.-]*( error| timeout)?`)
)

// publicProblem returns what strangers may read of a finding's problem.
func publicProblem(f api.Finding) string {
	if slices.Contains(kindsOfHosts, f.Kind) {
		return clusterName.ReplaceAllStringFunc(f.Problem, func(found string) string {
			if slices.Contains(causePhrases, strings.TrimLeft(found, " (")) {
				return found
			}
			return clusterName.ReplaceAllString(found, "${1}"+leftOut)
		})
	}
	var parts []string
	phrases := knownPhrase.FindAllString(f.Problem, -1)
	for i, between := range knownPhrase.Split(f.Problem, -1) {
		if strings.Trim(between, " :;,.") != "" {
			parts = append(parts, leftOut)
		}
		if i < len(phrases) {
			parts = append(parts, phrases[i])
		}
	}
	return strings.Join(parts, " ")
}
