package bugreport

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"time"

	"vcn/api"
)

// HostPart is what one host adds to a report. It is filtered before it leaves that host.
type HostPart struct {
	Versions string `json:"versions"`
	Config   string `json:"config"`
	Log      string `json:"log"`
	// Missing says why the host has added nothing.
	Missing string `json:"-"`
}

// OwnPart returns this host's part, with its configuration and so many lines of its log.
func OwnPart[C any](version string, config C, log *Log, lines int) (HostPart, error) {
	conf, err := allowed(config, configTexts)
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease") // the report is of use without it
	versions := fmt.Sprintf("vcnd %s\n%s %s\nLinux %s%s", version, runtime.Version(), runtime.GOARCH, kernel, packageVersions(reportedPackages))
	return HostPart{Versions: versions, Config: string(conf), Log: log.tail(lines)}, err
}

// Report is what an archive is made from.
type Report struct {
	Made     time.Time
	Status   api.Status
	Hosts    []api.Host
	Findings []api.Finding
	Events   []api.Event
	Checks   []api.HostCheck
	Parts    map[string]HostPart // by the host's name
}

// Zip returns the archive.
func (r Report) Zip() ([]byte, error) {
	files, err := r.files()
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := archive.CreateHeader(&zip.FileHeader{Name: "vcn-report/" + name, Method: zip.Deflate, Modified: r.Made})
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return nil, fmt.Errorf("pack %s: %w", name, err)
		}
	}
	err = archive.Close()
	return out.Bytes(), err
}

func (r Report) files() (map[string][]byte, error) {
	findings := slices.Clone(r.Findings)
	for i, f := range findings {
		findings[i].Problem = publicProblem(f)
	}
	files := map[string][]byte{}
	var errs [5]error
	files["status.json"], errs[0] = allowed(r.Status, statusTexts)
	files["hosts.json"], errs[1] = allowed(r.Hosts, hostTexts)
	files["findings.json"], errs[2] = allowed(findings, findingTexts)
	files["events.json"], errs[3] = allowed(r.Events, eventTexts)
	files["checks.json"], errs[4] = allowed(r.Checks, checkTexts)
	for host, p := range r.Parts {
		for name, text := range map[string]string{"versions.txt": p.Versions, "config.json": p.Config, "vcnd.log": p.Log, api.ReportMissing: p.Missing} {
			if text != "" {
				files["hosts/"+host+"/"+name] = []byte(text)
			}
		}
	}
	return files, errors.Join(errs[:]...)
}
