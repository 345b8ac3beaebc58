package api

// PathCatalogue is the route of the site's catalogue: GET List[CatalogueEntry].
const PathCatalogue = "/v1/catalogue"

// CatalogueEntry is a blueprint that the pages offer with a short form.
type CatalogueEntry struct {
	Name        string `json:"name"`
	Title       string `json:"title"`
	Description string `json:"description"`
	Text        string `json:"text,omitempty" doc:"its specification in YAML, without users. The entry course has none: its sizes follow from its people"`
}
