//go:build rooted && scenarios

package e2e

import (
	"archive/zip"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
)

// handOutAndCollect tries, in a course that runs, what needs a real frontend: sudo, the rights of the
// material, and the freeze of the homes.
func handOutAndCollect(t *testing.T, course, student string) {
	here := t.TempDir()
	typeIn(t, 2*askMax, here, "course="+course+" student="+student+`
mkdir week1
echo 1+1 >week1/sheet
vcnctl files hand-out $course week1
if vcnctl files rename $course ../Material/week1 ../Material/mine --user $student; then exit 1; fi
vcnctl files copy $course ../Material/week1 week1 --user $student
vcnctl files collect $course week1
vcnctl files rename $course week1 thawed --user $student
`)
	z, err := zip.OpenReader(filepath.Join(here, "week1.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	report, _ := fs.ReadFile(z, api.ArchiveReport)
	if got, err := fs.ReadFile(z, student+"/sheet"); string(got) != "1+1\n" || strings.Contains(string(report), "not held up") {
		t.Errorf("the collected sheet is %q, %v; the report says %s", got, err, report)
	}
}
