site_name: The manual of vcn
docs_dir: pages
use_directory_urls: false
# Hosts serve the site on the origin of their pages, which runs no inline script. MkDocs' own themes need those.
theme: {name: null, custom_dir: theme}
markdown_extensions:
  - sane_lists
  - pymdownx.superfences
  - pymdownx.highlight: {use_pygments: false}
plugins: [search]
