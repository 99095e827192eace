// need_device_nodes ends the program unless it may open the device nodes that CUDA opens for a GPU.
// The last character of a scripted GPU's UUID is its minor number.
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void need_device_nodes(const char *uuid) {
    char card[] = "/dev/nvidia0";
    card[strlen(card) - 1] = uuid[strlen(uuid) - 1];
    const char *nodes[] = {"/dev/nvidiactl", "/dev/nvidia-uvm", card};
    for (int i = 0; i < 3; i++) {
        // The kernel checks every right before it finds that no driver has the node's number.
        if (open(nodes[i], O_RDWR) >= 0 || errno != ENXIO) {
            perror(nodes[i]);
            exit(1);
        }
    }
}
