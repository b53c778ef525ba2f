/* Lets the command `connect` of compliance/driver.c start an embedded agent, whose home is the path. The
 * variable HOST chooses what the host does by itself. */
#define _POSIX_C_SOURCE 200809L
#include "../myelin.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int no_random(void *context, void *target, size_t size) { return (void)context, (void)target, (void)size, -1; }

static int no_dial(void *context, const char *host, int port) {
  return (void)context, (void)host, (void)port, errno = EACCES, -1;
}

/* The app's key is elsewhere: the message goes into one pipe, and the signature comes out of another. */
static int sign(void *context, const void *message, size_t size, uint8_t signature[64]) {
  (void)context;
  FILE *asked = fopen(getenv("MESSAGES"), "wb");
  fwrite(message, 1, size, asked);
  fclose(asked);
  FILE *answered = fopen(getenv("SIGNATURES"), "rb");
  size_t count = fread(signature, 1, 64, answered);
  fclose(answered);
  return count == 64 ? 0 : -1;
}

static void say(void *context, const char *line) {
  (void)context;
  if (getenv("VERBOSE") != NULL) fprintf(stderr, "%s\n", line);
}

myelin *connect_embedded(const char *path, const char *options) {
  const char *kind = getenv("HOST") == NULL ? "" : getenv("HOST");
  myelin_host host = {0};
  uint8_t key[32];
  if (*path == 0) return myelin_connect(path, options);
  host.log = say;
  if (strcmp(kind, "no-random") == 0) host.random = no_random;
  if (strcmp(kind, "no-dial") == 0) host.dial = no_dial;
  if (strlen(kind) == 64) {
    for (int i = 0; i < 32; i++) sscanf(kind + 2 * i, "%2hhx", key + i);
    host.public_key = key;
    host.sign = sign;
  }
  return myelin_embed(&host, strcmp(path, "-") == 0 ? NULL : path, "phone");
}
