package config

import (
	"fmt"
	"path"
	"regexp"
)

// Conda says where clusters with the roll conda get micromamba and packages.
type Conda struct {
	Micromamba string   `json:"micromamba,omitempty"` // URL of micromamba 2 for linux-64: the program, or its package as .tar.bz2; default: none
	SHA256     string   `json:"sha256,omitempty"`     // digest of that file, in hexadecimal
	Channels   []string `json:"channels,omitempty"`   // URLs of channels, the preferred one first. The last part of each is its name
}

var (
	condaURLPattern = regexp.MustCompile(`^(https?://[\w.-]+(:[0-9]+)?|file://)(/[\w.+~%=?&-]+)+/?$`)
	sha256Pattern   = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)
	passwordPattern = regexp.MustCompile(`[^/]*@`)
)

func (c Conda) check(bad func(field string, value any, want string)) {
	if c.Micromamba+c.SHA256 == "" && len(c.Channels) == 0 {
		return
	}
	checkURL := func(field, url, example string) {
		if !condaURLPattern.MatchString(url) {
			bad(field, passwordPattern.ReplaceAllString(url, "…@"), "a URL without a password, such as https://mirror.example.org/"+example)
		}
	}
	checkURL("nodes.conda.micromamba", c.Micromamba, "micromamba")
	if !sha256Pattern.MatchString(c.SHA256) {
		bad("nodes.conda.sha256", c.SHA256, "the 64 digits that sha256sum prints for that file")
	}
	if len(c.Channels) == 0 {
		bad("nodes.conda.channels", "", "the URL of at least one channel")
	}
	named := map[string]bool{}
	for i, channel := range c.Channels {
		field, name := fmt.Sprintf("nodes.conda.channels[%d]", i), path.Base(channel)
		checkURL(field, channel, "conda-forge")
		if named[name] {
			bad(field, name, "one channel of each name")
		}
		named[name] = true
	}
}
