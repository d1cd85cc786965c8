/* Preloaded into a server, this delays each sync by as many milliseconds as the file $SYNC_DELAY_FILE has bytes. */

#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long long now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

/* Polls the file, so that a shorter delay releases a sync that waits. */
static int delayed(long call, int descriptor) {
    const char *path = getenv("SYNC_DELAY_FILE");
    long long start = now_ms();
    struct stat file;

    while (path && stat(path, &file) == 0 && now_ms() - start < file.st_size) {
        usleep(5000);
    }
    return syscall(call, descriptor);
}

int fsync(int descriptor) {
    return delayed(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
    return delayed(SYS_fdatasync, descriptor);
}
