package treecopy

import (
	"os"
	"testing"
)

func TestEnvFilesAreNotSent(t *testing.T) {
	for _, c := range []struct{ files, sent, leftOut string }{
		{".env=API_KEY, job.sh=", "job.sh", ".env"},
		{".ENV=, .Renviron=, .env.local=, .envrc=, .env~=, a/.env.production=", "", ".ENV, .Renviron, .env.local, .envrc, .env~, a/.env.production"},
		{".env.example=A=, .env.local.sample=A=, .environment=, env=A=1, example.env=A=", ".env.example, .env.local.sample, .environment, env, example.env", ""},
		{"prod.env=# keys\nexport key=1, spaced.env=KEY = 1, ocean.env='Munk profile'\n50.0", "ocean.env", "prod.env, spaced.env"},
		{".env/pyvenv.cfg=home = /usr/bin, .env/bin/activate=PATH=x, .env/prod=KEY=1", ".env/bin/activate, .env/pyvenv.cfg", ".env/prod"},
		{".env->config/values, config/values=KEY=1, config/other=KEY=2", "config/other", ".env, config/values"},
		{".env->values, values=KEY=1, .gitignore=.env", ".gitignore", ".env, values"},
		{".env->/shares/none/env", ".env", ""},
		{".env=KEY=1, .vcnignore=!.env", ".vcnignore", ".env"},
	} {
		p := scan(t, plant(t, t.TempDir(), c.files))
		wantNames(t, "sent of "+c.files, p.Names(), c.sent)
		wantNames(t, "left out of "+c.files, p.EnvFiles, c.leftOut)
	}
}

func TestNamedEnvFileIsNotSentUnderAnyName(t *testing.T) {
	top := plant(t, t.TempDir(), "p/conf/values=KEY=1, p/conf/other=KEY=2, link->p/conf/values, dirlink->p")
	if err := os.Link(top+"/p/conf/values", top+"/p/hard"); err != nil {
		t.Fatal(err)
	}
	t.Chdir(top)
	for _, named := range []string{top + "/p/conf/values", "p/conf/../conf/values", "link", "dirlink/conf/values", "p/hard"} {
		p := scan(t, "dirlink", named)
		wantNames(t, "sent with "+named, p.Names(), "conf/other")
		if wantNames(t, "left out with "+named, p.EnvFiles, "conf/values, hard"); p.Files != 1 {
			t.Errorf("with %s, %d files are counted", named, p.Files)
		}
	}
	wantNames(t, "a template that is used", scan(t, plant(t, "q", ".env.example=KEY=1"), "q/.env.example").Names(), "")
}

// Release 0.6 has recorded .env, and --attach names another env file.
func TestPendingUploadLeavesEnvFilesOut(t *testing.T) {
	dir := plant(t, t.TempDir(), ".env=KEY=1, values=KEY=2, job=")
	p := scan(t, dir)
	info, err := os.Stat(dir + "/.env")
	if err != nil {
		t.Fatal(err)
	}
	p.entries[".env"] = stampOf(info)
	if err := p.RecordUpload(t.Context(), "a-run"); err != nil {
		t.Fatal(err)
	}
	r := &testRun{RunInfo: RunInfo{ID: "a1", Upload: "a-run"}, t: t, dir: dir, home: newHome(t), envFiles: []string{dir + "/values"}}
	wantNames(t, "left out", r.send().sent.EnvFiles, ".env, values")
	wantTree(t, r.home, "my run/job=")
	if _, err := os.Stat(r.home + "/my run/.env"); err == nil {
		t.Error(".env has arrived")
	}
}
