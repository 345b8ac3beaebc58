package webui

import (
	"net/http"
	"strings"

	"vcn/api"
)

// completionsShown is how many packages are proposed for a word.
const completionsShown = 6

// completePackage proposes packages for the word that is being typed at the end of the field "packages".
func (s *Server) completePackage(w http.ResponseWriter, r *http.Request, v *visit) error {
	form := reserveForm{r.URL.Query()}
	var found []api.Package
	if words := form.words("packages"); len(words) > 0 && strings.HasSuffix(form.Get("packages"), words[len(words)-1]) {
		word := strings.ToLower(words[len(words)-1])
		found, _ = v.SearchPackages(r.Context(), form.text("os"), word) // the field works without proposals
	}
	s.write(w, http.StatusOK, "packages", "completions", view{Body: found[:min(len(found), completionsShown)]})
	return nil
}
