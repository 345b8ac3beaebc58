package config

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

const (
	siteTextMax  = 100
	logoBytesMax = 1 << 20
)

var logoTypes = map[string]string{".svg": "image/svg+xml", ".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".webp": "image/webp"}

// Site is the same on all hosts.
type Site struct {
	Name     string `json:"name,omitempty"`     // at the top of each page; default: vcn
	LogoFile string `json:"logoFile,omitempty"` // an SVG, PNG, JPEG or WebP file of at most 1 MiB, shown beside the name; default: vcn's
	Contact  string `json:"contact,omitempty"`  // a mail address, an https URL or a short text, at the foot of each page; default: none
	Help     string `json:"help,omitempty"`     // https URL of the site's own help; default: none
}

func (s Site) check(bad func(field string, value any, want string)) {
	for _, f := range []struct{ name, value string }{{"pages.site.name", s.Name}, {"pages.site.contact", s.Contact}} {
		if utf8.RuneCountInString(f.value) > siteTextMax {
			bad(f.name, f.value, fmt.Sprintf("at most %d characters", siteTextMax))
		}
	}
	if s.LogoFile != "" && (!filepath.IsAbs(s.LogoFile) || s.LogoType() == "") {
		bad("pages.site.logoFile", s.LogoFile, "the absolute path of a file that ends in .svg, .png, .jpg or .webp")
	}
	if s.Help != "" && !strings.HasPrefix(s.Help, "https://") {
		bad("pages.site.help", s.Help, "a URL that begins with https://")
	}
}

// LogoType returns the media type of the logo, by the name of its file.
func (s Site) LogoType() string { return logoTypes[strings.ToLower(filepath.Ext(s.LogoFile))] }

// ReadLogo returns the content of the logo's file, or nil if the site has none.
func (s Site) ReadLogo() ([]byte, error) {
	if s.LogoFile == "" {
		return nil, nil
	}
	f, err := os.Open(s.LogoFile)
	if err != nil {
		return nil, fmt.Errorf("read pages.site.logoFile: %w", err)
	}
	defer f.Close()
	logo, err := io.ReadAll(io.LimitReader(f, logoBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("read pages.site.logoFile: %w", err)
	}
	if len(logo) > logoBytesMax {
		return nil, fmt.Errorf("pages.site.logoFile: %s is larger than 1 MiB", s.LogoFile)
	}
	return logo, nil
}
