package webui

import (
	"html/template"
	"net/http"
)

// sheetBody is the links of a course, to print and cut apart.
type sheetBody struct {
	courseAt
	Slips   []slip
	Without int      // people who have no link
	Staff   []string // accounts whose links are withheld
	Back    string
}

// slip is what one person is given.
type slip struct {
	invitee
	Picture template.URL
}

func (s *Server) showSheet(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	all, _, err := inviteesOf(r, v, c)
	if err != nil {
		return err
	}
	b := sheetBody{courseAt: c, Back: c.table(r)}
	var pictures qrEncoder
	for _, p := range chosenInvitees(all, r.URL.Query()) {
		if p.Address == "" {
			b.Without++
			continue
		}
		if p.withheld(r) {
			b.Staff = append(b.Staff, p.Account)
			continue
		}
		picture, err := pictures.encode(p.Address)
		if err != nil || r.Context().Err() != nil {
			return err
		}
		b.Slips = append(b.Slips, slip{p, picture})
	}
	return s.show(w, v, "course-sheet", "Links of "+c.Label(), "clusters", b)
}
