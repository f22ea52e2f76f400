/* Adds SLOW_SYNC_MS milliseconds to each sync, for measurements. Unlike failing-calls.c, it costs other calls nothing. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>

static int slowly(const char *name, int fd) {
  int (*real)(int) = dlsym(RTLD_NEXT, name);
  const char *ms = getenv("SLOW_SYNC_MS");
  if (ms) usleep(1000 * atoi(ms));
  return real(fd);
}

int fsync(int fd) { return slowly("fsync", fd); }
int fdatasync(int fd) { return slowly("fdatasync", fd); }
