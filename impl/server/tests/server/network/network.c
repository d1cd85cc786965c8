/* Preloaded into a process, this gives it a name with several addresses, keeps its wildcard ports on loopback,
 * and can make its sockets connect to themselves. */

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef int resolver(const char *, const char *, const struct addrinfo *, struct addrinfo **);

/* `servers.test` has three addresses, once the file `online` exists. */
int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints, struct addrinfo **list) {
    resolver *real = (resolver *)dlsym(RTLD_NEXT, "getaddrinfo");
    if (!name || strcmp(name, "servers.test") != 0) {
        return real(name, port, hints, list);
    }
    if (access("online", F_OK) != 0) {
        return EAI_AGAIN;
    }

    const char *addresses[] = {"127.0.0.2", "127.0.0.3", "127.0.0.1"};
    for (int index = 0; index < 3; index++) {
        real(addresses[index], port, hints, list);
        while (*list) {
            list = &(*list)->ai_next;
        }
    }
    return 0;
}

/* `0.0.0.0` becomes 127.0.0.1, and `::` becomes $WILDCARD. */
int bind(int descriptor, const struct sockaddr *address, socklen_t length) {
    struct sockaddr_storage copy;
    struct sockaddr_in *four = (struct sockaddr_in *)&copy;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)&copy;
    memcpy(&copy, address, length);

    if (copy.ss_family == AF_INET && four->sin_addr.s_addr == INADDR_ANY) {
        four->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    } else if (copy.ss_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&six->sin6_addr)) {
        inet_pton(AF_INET6, getenv("WILDCARD"), &six->sin6_addr);
    }
    return syscall(SYS_bind, descriptor, &copy, length);
}

/* A connection to the host $SELF_CONNECT gets its destination as its source, unless that port is in use. */
int connect(int descriptor, const struct sockaddr *address, socklen_t length) {
    const char *host = getenv("SELF_CONNECT");
    const struct sockaddr_in *four = (const struct sockaddr_in *)address;

    if (host && address->sa_family == AF_INET && four->sin_addr.s_addr == inet_addr(host)) {
        bind(descriptor, address, length);
    }
    return syscall(SYS_connect, descriptor, address, length);
}
