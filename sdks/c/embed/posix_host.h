/* What an embedded agent needs of a POSIX system. Functions return 0 or more, or -1 with errno. */
#ifndef MYELIN_POSIX_HOST_H
#define MYELIN_POSIX_HOST_H

#include <stddef.h>
#include <stdint.h>

/* The descriptors of an open home, each -1 until it is open. */
typedef struct myelin_home {
  int folder, lock, file;
} myelin_home;

int myelin_posix_random(void *target, size_t size);

/* Begins to connect with one of the addresses of a name, counted from 0. ENOENT: it has no further one. */
int myelin_posix_dial(const char *name, int port, int attempt);

/* Lets a socket neither block, nor raise SIGPIPE, nor pass to other programs. */
int myelin_posix_prepare(int fd);

/* Creates the folder if it is missing. EWOULDBLOCK: it is open elsewhere. EEXIST: it is a home of Node.js. */
int myelin_home_open(myelin_home *home, const char *path);
void myelin_home_close(myelin_home *home);

/* Returns the size of the file. With a target, it reads that many bytes. */
int64_t myelin_home_read(const myelin_home *home, void *target, size_t size);

/* Both return when the bytes are on the disk. */
int myelin_home_write(const myelin_home *home, int64_t offset, const void *bytes, size_t size);
int myelin_home_replace(myelin_home *home, const void *bytes, size_t size);

#endif
