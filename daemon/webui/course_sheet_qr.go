package webui

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"html/template"
	"image"
	"image/color"
	"image/png"

	qr "github.com/piglig/go-qr"
)

// A QR code has this many pixels for each module, and a white border of the modules that its standard asks for.
const qrScale, qrBorder = 4, 4

// qrEncoder draws QR codes, one at a time. It is a [png.EncoderBufferPool] with a single buffer, because setting up a
// new compressor takes as long as compressing a code.
type qrEncoder struct{ buffer *png.EncoderBuffer }

func (e *qrEncoder) Get() *png.EncoderBuffer       { return e.buffer }
func (e *qrEncoder) Put(buffer *png.EncoderBuffer) { e.buffer = buffer }

// encode returns a QR code as a PNG in a data URL. So a sheet is one request, and its secrets are in no URL that a
// proxy logs.
func (e *qrEncoder) encode(text string) (template.URL, error) {
	code, err := qr.EncodeBinary([]byte(text), qr.Medium)
	if err != nil {
		return "", fmt.Errorf("draw a QR code: %w", err)
	}
	size := qrScale * code.Size()
	picture := image.NewPaletted(image.Rect(0, 0, size, size).Inset(-qrScale*qrBorder), color.Palette{color.White, color.Black})
	for y := range size {
		for x := range size {
			if code.Module(x/qrScale, y/qrScale) {
				picture.SetColorIndex(x, y, 1)
			}
		}
	}
	var file bytes.Buffer
	err = (&png.Encoder{BufferPool: e}).Encode(&file, picture)
	return template.URL("data:image/png;base64," + base64.StdEncoding.EncodeToString(file.Bytes())), err
}
