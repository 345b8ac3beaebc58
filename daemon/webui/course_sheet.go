package webui

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"html/template"
	"image"
	"image/color"
	"image/png"
	"net/http"

	"github.com/boombuler/barcode/qr"
)

// A QR code has this many pixels for each module, and a white border of the modules that its standard asks for.
const qrScale, qrBorder = 4, 4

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
	for _, p := range chosenInvitees(all, r.URL.Query()) {
		if p.Address == "" {
			b.Without++
			continue
		}
		if p.withheld(r) {
			b.Staff = append(b.Staff, p.Account)
			continue
		}
		picture, err := qrPicture(p.Address)
		if err != nil || r.Context().Err() != nil {
			return err
		}
		b.Slips = append(b.Slips, slip{p, picture})
	}
	return s.show(w, v, "course-sheet", "Links of "+c.Label(), "clusters", b)
}

// qrPicture returns a QR code as a PNG inside an address. So a sheet is one request, and its secrets are
// in no address that a proxy logs.
func qrPicture(text string) (template.URL, error) {
	code, err := qr.Encode(text, qr.M, qr.Unicode)
	if err != nil {
		return "", fmt.Errorf("draw a QR code: %w", err)
	}
	size := qrScale * code.Bounds().Dx()
	picture := image.NewPaletted(image.Rect(0, 0, size, size).Inset(-qrScale*qrBorder), color.Palette{color.White, color.Black})
	for y := range size {
		for x := range size {
			if red, _, _, _ := code.At(x/qrScale, y/qrScale).RGBA(); red == 0 {
				picture.SetColorIndex(x, y, 1)
			}
		}
	}
	var file bytes.Buffer
	err = png.Encode(&file, picture)
	return template.URL("data:image/png;base64," + base64.StdEncoding.EncodeToString(file.Bytes())), err
}
