/* Preloaded into a process, this makes each socket connect to itself, as the kernel does by chance. */

#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int descriptor, const struct sockaddr *address, socklen_t length) {
    if (bind(descriptor, address, length) != 0) {
        return -1;
    }

    fputs("connecting to itself\n", stderr);
    return syscall(SYS_connect, descriptor, address, length);
}
