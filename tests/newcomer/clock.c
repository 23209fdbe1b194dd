/* A wrong wall clock for one process, by LD_PRELOAD. The file that RAKIT_TEST_CLOCK names holds the seconds to add;
 * without the file the clock is right. It counts as synchronised unless the file RAKIT_TEST_UNSYNCHRONISED exists.
 * Linux has no namespace for the wall clock. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, clock, now), error = errno;
    const char *name = clock == CLOCK_REALTIME ? getenv("RAKIT_TEST_CLOCK") : NULL;
    int file = name ? open(name, O_RDONLY | O_CLOEXEC) : -1;
    if (file >= 0) {
        char seconds[32] = {0};
        if (result == 0 && read(file, seconds, sizeof seconds - 1) > 0) now->tv_sec += atol(seconds);
        close(file);
    }
    errno = error;
    return result;
}

int adjtimex(struct timex *state) {
    const char *name = getenv("RAKIT_TEST_UNSYNCHRONISED");
    state->maxerror = name && access(name, F_OK) == 0 ? 16000000 : 0;
    return TIME_OK;
}
