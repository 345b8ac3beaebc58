#include <Rinternals.h>
#include <R_ext/Lapack.h>

/* Returns x with a x = b. */
SEXP solve_system(SEXP a, SEXP b)
{
	int n = length(b), columns = 1, info;
	int *pivots = (int *)R_alloc(n, sizeof(int));
	SEXP factors = PROTECT(duplicate(a)), x = PROTECT(duplicate(b));

	F77_CALL(dgesv)(&n, &columns, REAL(factors), &n, pivots, REAL(x), &n, &info);
	UNPROTECT(2);
	if (info != 0)
		error("the matrix is singular");
	return x;
}
