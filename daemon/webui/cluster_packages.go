package webui

import (
	"encoding/json"
	"mime"
	"net/http"
)

func downloadSBOM(w http.ResponseWriter, r *http.Request, v *visit) error {
	bom, err := v.ClusterSBOM(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/vnd.cyclonedx+json")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": bom.Metadata.Component.Name + ".cdx.json"}))
	_ = json.NewEncoder(w).Encode(bom) // the browser has left
	return nil
}
