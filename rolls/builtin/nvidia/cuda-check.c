/* cuda-check starts CUDA, or says on one line why it cannot. nvidia-smi also works where CUDA does not. */
#include <stdio.h>

/* The driver comes without headers. */
int cuInit(unsigned int flags);
int cuGetErrorString(int error, const char **text);
enum { SYSTEM_NOT_READY = 802 };

int main(void)
{
	const char *text = NULL;
	int error = cuInit(0);

	if (error == 0)
		return 0;
	cuGetErrorString(error, &text);
	printf("CUDA cannot start: error %d, %s%s\n", error, text ? text : "unknown",
	       error == SYSTEM_NOT_READY ? "; GPUs on a board with NVSwitches (HGX, DGX) are not supported" : "");
	return 1;
}
