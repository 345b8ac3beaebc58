package breadth

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// play is one play of a story on a server.
type play struct {
	*server
	name     string // is new for each play
	newcomer string // token
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// placeholders has what the words in braces stand for. They are looked up just before their step.
var placeholders = map[string]func(*play) string{
	"{new}":      func(p *play) string { return p.name },
	"{tomorrow}": func(*play) string { return time.Now().UTC().AddDate(0, 0, 1).Format(time.DateOnly) },
	"{soon}":     func(*play) string { return time.Now().UTC().AddDate(0, 0, 10).Format(time.DateOnly) },
	"{far}":      func(*play) string { return time.Now().UTC().AddDate(0, 0, 200).Format(time.DateOnly) },
	"{key}":      func(*play) string { return controltest.Key },

	"{lab}":     func(p *play) string { return p.labID },
	"{lecture}": func(p *play) string { return p.lectureID },
	"{date}":    func(p *play) string { return p.FSM.View().OfSeries(p.lectureID)[1].ID },
	"{newDate}": func(p *play) string {
		return get[api.Series](p, "/v1/series/"+p.name).Reservations[0].ID
	},
	"{link}":    (*play).link,
	"{deleted}": func(p *play) string { return get[api.Volume](p, "/v1/deleted-volumes/"+p.name+"-copy").ID },
	"{workspace}": func(p *play) string {
		mine := get[api.List[api.Workspace]](p, "/v1/workspaces")
		return mine.Items[slices.IndexFunc(mine.Items, func(w api.Workspace) bool { return w.Name == "lecture" })].ID
	},
	"{approval}": func(p *play) string { return p.FSM.View().Approvals()[0].ID },
	"{offer}": func(p *play) string {
		holds := p.FSM.View().Holds()
		return holds[slices.IndexFunc(holds, func(h model.Hold) bool { return h.Project == mainProject })].Offers[0].ID
	},
	"{token}": func(p *play) string {
		all := p.FSM.View().Tokens()
		return all[slices.IndexFunc(all, func(t model.Token) bool { return t.Note == p.name })].ID
	},
	"{maintenance}": func(p *play) string {
		h, _ := p.FSM.View().Host(controltest.HostID(7))
		return h.Maintenance[0].ID
	},
	"{shutdown}": func(p *play) string { return p.FSM.View().Shutdowns()[0].ID },

	"{file}":    func(p *play) string { return filepath.Join(p.home, p.name) },
	"{keyFile}": func(p *play) string { return p.write("key.pub", controltest.Key) },
	"{projectFile}": func(p *play) string {
		return p.write("project.yaml", fmt.Sprintf("name: %s\nquota: {cores: 8}\n", p.name))
	},
	"{specFile}": func(p *play) string {
		return p.write("spec.yaml", fmt.Sprintf("name: %s\nslot: {start: asap, for: 2h}\nworkers: [{count: 2}]\nusers: [{name: person1}]\n", p.name))
	},
	"{rollDir}": func(p *play) string {
		text := fmt.Sprintf("name: "+mainProject+"-%s\nversion: \"1\"\ndescription: an editor\napply: {\"*\": {packages: [nano]}}\n", p.name)
		return filepath.Dir(p.write("roll/roll.yaml", text))
	},
}

// fill replaces the placeholders in a line.
func (p *play) fill(line string) string {
	return placeholder.ReplaceAllStringFunc(line, func(word string) string { return placeholders[word](p) })
}

func (p *play) token(by role) string {
	switch by {
	case operator:
		return p.operator.token
	case manager:
		return p.people[managerAt].token
	case member:
		return p.people[memberAt].token
	case student:
		return api.LinkToken(p.link())
	case applicant:
		return p.logIn("applicant0")
	}
	if p.newcomer == "" {
		p.newcomer = p.logIn(p.name)
	}
	return p.newcomer
}

// link returns the code of a student's personal link.
func (p *play) link() string {
	links := p.Control.Links(p.lectureID).Items
	return strings.TrimPrefix(links[slices.IndexFunc(links, func(l api.Link) bool { return l.Account == "student1" })].Path, api.PathPersonal)
}

// get returns what the API answers the member.
func get[T any](p *play, path string) (answer T) {
	r := request("GET " + path)
	r.Header.Set("Authorization", "Bearer "+p.token(member))
	p.must(json.Unmarshal(p.serve(r).Body.Bytes(), &answer))
	return answer
}

// write writes a file for vcnctl, and returns its path.
func (p *play) write(name, text string) string {
	path := filepath.Join(p.home, name)
	p.must(os.MkdirAll(filepath.Dir(path), 0o700))
	p.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}
