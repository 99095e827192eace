// A miner, or a pod's work, on scripted GPUs. Each GPU is a file in /opt/miners. A miner locks its byte 0, and a pod its byte 1.
//
//   gpu mine API_PORT POOL_HOST POOL_PORT   opens CUDA's library and device nodes, reports a steady rate, and ignores SIGTERM
//   gpu work NAME                          logs its start, any miner on its GPUs, and its stop
//   gpu init NAME                          does the same for a second
#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "nodes.h"

static volatile sig_atomic_t stopped;

static void stop(int number) { stopped = number; }

static void note(const char *event, const char *name) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    int log = open("events", O_WRONLY | O_APPEND);
    dprintf(log, "%s %s %lld\n", event, name, now.tv_sec * 1000LL + now.tv_nsec / 1000000);
    close(log);
}

static int mine(char **argv) {
    if (!dlopen("libcuda.so.1", RTLD_NOW)) {
        puts(dlerror());
        return 1;
    }
    signal(SIGTERM, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    struct sockaddr_in api = {AF_INET, htons(atoi(argv[2])), {inet_addr("127.0.0.1")}};
    struct sockaddr_in pool = {AF_INET, htons(atoi(argv[4])), {inet_addr(argv[3])}};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (void *)&api, sizeof api) || listen(listener, 8) || connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&pool, sizeof pool)) {
        perror("network");
        return 1;
    }
    for (time_t began = time(NULL);;) {
        char request[4096];
        int client = accept(listener, NULL, NULL);
        if (read(client, request, sizeof request) > 0)
            dprintf(client, "HTTP/1.0 200 OK\r\n\r\n{\"rate\": %d, \"accepted\": %ld}", 46400000 + rand() % 99999, (time(NULL) - began) / 2);
        close(client);
    }
}

int main(int argc, char **argv) {
    if (argc < 3 || chdir("/opt/miners")) return 2;
    int mines = !strcmp(argv[1], "mine"), gpus[8], count = 0;
    for (char *uuid = strtok(strdup(getenv("NVIDIA_VISIBLE_DEVICES")), ","); uuid; uuid = strtok(NULL, ",")) {
        if (mines) need_device_nodes(uuid);
        struct flock lock = {.l_type = F_RDLCK, .l_start = !mines, .l_len = 1};
        gpus[count] = open(uuid, O_RDONLY);
        if (fcntl(gpus[count++], F_SETLK, &lock)) {
            perror(uuid);
            return 1;
        }
    }
    if (mines) return mine(argv);
    signal(SIGTERM, stop);
    note(argv[1], argv[2]);
    for (int look = 0, met = 0; !stopped && (look < 10 || !strcmp(argv[1], "work")); look++) {
        for (int i = 0; i < count && !met; i++) {
            struct flock miner = {.l_type = F_WRLCK, .l_len = 1};
            fcntl(gpus[i], F_GETLK, &miner);
            met = miner.l_type != F_UNLCK;
            if (met) note("miner", argv[2]);
        }
        usleep(100000);
    }
    if (stopped) note("stop", argv[2]);
    return 0;
}
