// A stand-in for T-Rex in the chart's image, which has no Python for ../t-rex. It takes T-Rex's flags, answers like its
// API, and sends its pool a share for each answer. It locks its GPU as the miner of gpu.c does.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "nodes.h"

static char *flag(char **argv, const char *name) {
    for (; argv[0] && argv[1]; argv++)
        if (!strcmp(argv[0], name)) return argv[1];
    return "";
}

static void fail(const char *what) {
    perror(what);
    exit(1);
}

// resolve takes HOST:PORT, with or without a scheme.
static struct addrinfo *resolve(const char *address) {
    char *host = strdup(strstr(address, "://") ? strstr(address, "://") + 3 : address), *port = strrchr(host, ':');
    struct addrinfo wanted = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
    if (!port) fail(address);
    *port++ = 0;
    if (getaddrinfo(host, port, &wanted, &found)) fail(address);
    return found;
}

static void call(int pool, const char *method, char **argv, const char *last) {
    char answer[4096];
    dprintf(pool, "{\"id\": 1, \"method\": \"%s\", \"params\": [\"%s.%s\", \"%s\"]}\n", method, flag(argv, "-u"), flag(argv, "-w"), last);
    if (read(pool, answer, sizeof answer) <= 0) fail(method);
}

int main(int argc, char **argv) {
    if (argc == 2 && !strcmp(argv[1], "--version")) return puts("T-Rex v0.26.8") < 0;
    signal(SIGPIPE, SIG_IGN);
    need_device_nodes(getenv("NVIDIA_VISIBLE_DEVICES"));
    struct flock lock = {.l_type = F_RDLCK, .l_len = 1};
    if (chdir("/opt/miners") || fcntl(open(getenv("NVIDIA_VISIBLE_DEVICES"), O_RDONLY), F_SETLK, &lock)) fail("the GPU");

    struct addrinfo *remote = resolve(flag(argv, "-o")), *api = resolve(flag(argv, "--api-bind-http"));
    int pool = socket(AF_INET, SOCK_STREAM, 0), listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (connect(pool, remote->ai_addr, remote->ai_addrlen)) fail("the pool");
    if (bind(listener, api->ai_addr, api->ai_addrlen) || listen(listener, 8)) fail("the API");
    call(pool, "mining.authorize", argv, flag(argv, "-p"));

    time_t began = time(NULL);
    for (int accepted = 1;; accepted++) {
        char request[4096];
        int client = accept(listener, NULL, NULL), rate = 62000000 + rand() % 99999;
        long uptime = time(NULL) - began + 1;
        call(pool, "mining.submit", argv, flag(argv, "-a"));
        if (read(client, request, sizeof request) > 0)
            dprintf(client,
                    "HTTP/1.0 200 OK\r\n\r\n{\"name\": \"t-rex\", \"version\": \"0.26.8\", \"algorithm\": \"%s\", \"uptime\": %ld, "
                    "\"hashrate\": %d, \"accepted_count\": %d, \"rejected_count\": 0, "
                    "\"active_pool\": {\"url\": \"%s\", \"user\": \"%s\", \"uptime\": %ld}, "
                    "\"gpus\": [{\"device_id\": 0, \"hashrate\": %d, \"power\": 219, \"temperature\": 61}]}",
                    flag(argv, "-a"), uptime, rate, accepted, flag(argv, "-o"), flag(argv, "-u"), uptime, rate);
        close(client);
    }
}
