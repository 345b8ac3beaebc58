package webui_test

import (
	"bytes"
	"mime/multipart"
	"net/http"
	"net/url"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/hostops/hosttest"
)

func (v *visitor) importImage(name string, file []byte) shown {
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	w.WriteField("name", name)
	part, _ := w.CreateFormFile("file", "cloud.raw")
	part.Write(file)
	w.Close()
	return v.send(http.MethodPost, "/images/import", &body, "Content-Type", w.FormDataContentType())
}

func TestAnImageIsImportedAndRemoved(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	v.importImage("rocky", []byte("text")).refused(t, 422, "boot loader", `value="rocky"`)
	v.importImage("rocky", hosttest.RawDisk(4<<20)).wants(t, "Imported for project studio", "and boots by BIOS") // larger than other forms may be
	if s.visitor(s.token("rival")).get("/images").has("Imported for") {
		t.Error("another project sees the image")
	}
	form := url.Values{"name": {"rocky"}, "project": {"studio"}}
	v.post("/images/remove", form).refused(t, 422, "type the name rocky")
	form.Set("sure", "rocky")
	v.post("/images/remove", form).wants(t, "No image")
}
