# Writes MkDocs' "nav" from docs/README.md, so that the manual has one list of its pages.
# A heading is a part, and a list item such as "* Files: …" a group in it. A page stands where it is named first.

function add(page, indent) {
	if (page in listed) return
	listed[page] = 1
	if (indent == "      " && group != "") {
		print "    - \"" group "\":"
		group = ""
	}
	print indent "- docs/" page
}

BEGIN { print "nav:\n  - Start:"; indent = "    " }
/^## / { print "  - " substr($0, 4) ":" }
/^[^ ]/ { indent = "    " }
/^\* [A-Z][a-z ]*: / { group = substr($0, 3, index($0, ":") - 3); indent = "      " }
{
	for (rest = $0; match(rest, /\]\([a-z][^)#]*\.md\)/); rest = substr(rest, RSTART + RLENGTH))
		add(substr(rest, RSTART + 2, RLENGTH - 3), indent)
}
