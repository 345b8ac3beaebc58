package api

// PathCatalogue is the route of the site's catalogue: GET List[CatalogueEntry].
const PathCatalogue = "/v1/catalogue"

// CatalogueEntry is a blueprint that the pages offer with a short form.
type CatalogueEntry struct {
	Name        string `json:"name"`
	Title       string `json:"title"`
	Description string `json:"description"`
	Icon        string `json:"icon,omitempty" doc:"the name of a drawing, such as molecule. Without one, the pages show the beginning of the title"`
	Group       string `json:"group,omitempty" doc:"the heading under which the pages list it"`
	Text        string `json:"text,omitempty" doc:"its specification in YAML, without users. The entry course has none: its sizes follow from its people"`
}
