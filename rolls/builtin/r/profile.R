# Written by vcn. R reads this at each start, before an account's own .Rprofile.

# install.packages() writes to the first library. R would ask before it makes a personal one, and a notebook or a job
# cannot answer. Root can write to the node's library, and keeps that. In a full home, R starts without one.
local({
    personal <- strsplit(Sys.getenv("R_LIBS_USER"), ":", fixed = TRUE)[[1]][1]
    if (is.na(personal) || personal == "NULL" || file.access(.libPaths()[1], mode = 2) == 0) {
        return()
    }
    dir.create(personal, recursive = TRUE, showWarnings = FALSE)
    .libPaths(c(personal, .libPaths()))
})

# The site's mirror takes the place of Debian's choice.
local({
    mirror <- if (file.exists("/etc/vcn/cran")) readLines("/etc/vcn/cran")
    if (length(mirror) > 0) {
        options(repos = c(CRAN = mirror[1]))
    }
})
