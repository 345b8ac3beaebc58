solution <- function(a, b) .Call(solve_system, a, b)
