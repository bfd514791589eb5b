// The function that Swift's static libraries need and glibc 2.28 lacks. Only Foundation's Process calls it, which the program never uses.
#include <errno.h>

int posix_spawn_file_actions_addchdir_np(void *actions, const char *path) {
    (void)actions, (void)path;
    return ENOSYS;
}
