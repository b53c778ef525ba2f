/* posix_host.h describes the functions. */
#define _DEFAULT_SOURCE
#define _DARWIN_C_SOURCE
#define _FILE_OFFSET_BITS 64

#include "posix_host.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static const char file_name[] = "agent.store", next_name[] = "agent.store.tmp";

/* Closes a descriptor after a failure, whose errno stays. */
static int give_up(int fd) {
  int reason = errno;
  if (fd >= 0) close(fd);
  errno = reason;
  return -1;
}

static int read_all(int fd, unsigned char *target, size_t size) {
  while (size > 0) {
    ssize_t count = read(fd, target, size);
    if (count < 0 && errno == EINTR) continue;
    if (count == 0) errno = EIO;
    if (count <= 0) return -1;
    target += count;
    size -= (size_t)count;
  }
  return 0;
}

int myelin_posix_random(void *target, size_t size) {
  int fd = open("/dev/urandom", O_RDONLY | O_CLOEXEC);
  return fd < 0 || read_all(fd, target, size) < 0 ? give_up(fd) : close(fd);
}

int myelin_posix_prepare(int fd) {
  int on = 1;
#ifdef SO_NOSIGPIPE
  setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#endif
  /* It fails for other sockets than TCP, which do not need it. */
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fcntl(fd, F_SETFD, FD_CLOEXEC) < 0 ? -1 : fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

int myelin_posix_dial(const char *name, int port, int attempt) {
  struct addrinfo wish = {0}, *all, *one;
  char service[16];
  wish.ai_socktype = SOCK_STREAM;
  snprintf(service, sizeof service, "%d", port);
  if (getaddrinfo(name, service, &wish, &all) != 0) return errno = ENOENT, -1;
  for (one = all; one != NULL && attempt > 0; attempt--) one = one->ai_next;
  errno = ENOENT;
  int fd = one == NULL ? -1 : socket(one->ai_family, SOCK_STREAM, 0);
  if (fd >= 0 && myelin_posix_prepare(fd) < 0) fd = give_up(fd);
  if (fd >= 0 && connect(fd, one->ai_addr, one->ai_addrlen) < 0 && errno != EINPROGRESS && errno != EINTR)
    fd = give_up(fd);
  int reason = errno;
  freeaddrinfo(all);
  errno = reason;
  return fd;
}

static int make_durable(int fd) {
#ifdef F_FULLFSYNC
  /* On Apple's systems, fsync leaves the bytes in the cache of the disk. */
  if (fcntl(fd, F_FULLFSYNC) == 0) return 0;
#endif
  return fsync(fd);
}

int myelin_home_open(myelin_home *home, const char *path) {
  int is_new = mkdir(path, 0700) == 0;
  if (!is_new && errno != EEXIST) return -1;
  if ((home->folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0) return -1;
  if (faccessat(home->folder, "home.db", F_OK, 0) == 0) return errno = EEXIST, -1;
  int parent = is_new ? openat(home->folder, "..", O_RDONLY | O_CLOEXEC) : -1;
  if (parent >= 0) make_durable(parent), close(parent);
  if ((home->lock = openat(home->folder, "agent.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0) return -1;
  /* Unlike a lock of fcntl, this also keeps out a second agent of the same process. */
  if (flock(home->lock, LOCK_EX | LOCK_NB) < 0) return -1;
  home->file = openat(home->folder, file_name, O_RDWR | O_CLOEXEC);
  return home->file < 0 && errno != ENOENT ? -1 : 0;
}

void myelin_home_close(myelin_home *home) {
  give_up(home->file);
  give_up(home->lock);
  give_up(home->folder);
  home->file = home->lock = home->folder = -1;
}

int64_t myelin_home_read(const myelin_home *home, void *target, size_t size) {
  struct stat about;
  if (target == NULL) return fstat(home->file, &about) < 0 ? -1 : about.st_size;
  return lseek(home->file, 0, SEEK_SET) < 0 || read_all(home->file, target, size) < 0 ? -1 : (int64_t)size;
}

static int write_all(int fd, int64_t offset, const unsigned char *bytes, size_t size) {
  while (size > 0) {
    ssize_t count = pwrite(fd, bytes, size, (off_t)offset);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return -1;
    bytes += count;
    offset += count;
    size -= (size_t)count;
  }
  return make_durable(fd);
}

int myelin_home_write(const myelin_home *home, int64_t offset, const void *bytes, size_t size) {
  struct stat about;
  if (write_all(home->file, offset, bytes, size) < 0 || fstat(home->file, &about) < 0) return -1;
  /* A file that was deleted still takes bytes, which no later start would find. */
  return about.st_nlink == 0 ? (errno = ENOENT, -1) : 0;
}

int myelin_home_replace(myelin_home *home, const void *bytes, size_t size) {
  int fd = openat(home->folder, next_name, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return -1;
  if (write_all(fd, 0, bytes, size) < 0 || renameat(home->folder, next_name, home->folder, file_name) < 0) {
    int reason = errno;
    unlinkat(home->folder, next_name, 0);
    return errno = reason, give_up(fd);
  }
  give_up(home->file);
  home->file = fd;
  return make_durable(home->folder);
}
