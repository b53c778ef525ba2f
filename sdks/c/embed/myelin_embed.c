/* myelin_embed: the agent runs in QuickJS, in a thread of its own, and serves the door at one end of a pair
 * of sockets. myelin.c has the other end, so its functions work as with any agent.
 *
 * The script gets the system calls below as the object that native.ts describes, and keeps the event loop. */
#define _DEFAULT_SOURCE
#define _DARWIN_C_SOURCE

#include "../myelin.h"
#include "posix_host.h"
#include "quickjs.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif

/* The engine may use half of it, and throws beyond that. */
#define STACK_BYTES (8 << 20)
#define READ_BYTES 65536

/* myelin-agent.js, with a zero byte behind it. */
extern const char myelin_agent_script[];
extern const size_t myelin_agent_script_size;

typedef struct engine {
  myelin_host host;
  myelin_home home;
  unsigned char public_key[32];
  char *path, *name;
  int door;
  pthread_t thread;
} engine;

/* In the order of `names`. */
enum { RANDOM, NOW, DIAL, FAULT, RECEIVE, SEND, END, CLOSE, POLL, OPEN, READ, WRITE, REPLACE, RELEASE, SIGN, LOG };
static const char *const names[] = {"random", "now",  "dial", "fault", "receive", "send",    "end",  "close",
                                    "poll",   "open", "read", "write", "replace", "release", "sign", "log"};

static void report(const engine *e, const char *line) {
  if (e->host.log != NULL) e->host.log(e->host.context, line);
}

static JSValue checked(JSContext *js, int64_t result) {
  return result < 0 ? JS_ThrowPlainError(js, "%s", strerror(errno)) : JS_NewInt64(js, result);
}

static int must_wait(void) { return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR; }

static JSValue dial(JSContext *js, const engine *e, const char *name, int port, int attempt) {
  if (e->host.dial != NULL && attempt > 0) return JS_UNDEFINED;
  int fd = e->host.dial != NULL ? e->host.dial(e->host.context, name, port) : myelin_posix_dial(name, port, attempt);
  if (fd < 0 && errno == ENOENT) return JS_UNDEFINED;
  if (fd >= 0) myelin_posix_prepare(fd);
  return checked(js, fd);
}

static JSValue open_home(JSContext *js, engine *e) {
  if (myelin_home_open(&e->home, e->path) == 0) return JS_UNDEFINED;
  myelin_home_close(&e->home);
  if (errno == EWOULDBLOCK) return JS_ThrowPlainError(js, "another agent has it open; end that one, or use another home");
  if (errno == EEXIST) return JS_ThrowPlainError(js, "it belongs to an agent of Node.js; use another folder");
  return JS_ThrowPlainError(js, "%s; use a folder that the program may create or write", strerror(errno));
}

static JSValue receive(JSContext *js, int fd) {
  unsigned char bytes[READ_BYTES];
  ssize_t count = recv(fd, bytes, sizeof bytes, 0);
  if (count >= 0) return JS_NewUint8ArrayCopy(js, bytes, (size_t)count);
  return must_wait() ? JS_UNDEFINED : checked(js, -1);
}

/* Every function takes up to two numbers and then bytes, which a text has as UTF-8 with a zero byte. */
static JSValue call_system(JSContext *js, JSValueConst self, int count, JSValueConst *given, int which) {
  engine *e = JS_GetContextOpaque(js);
  int64_t numbers[2] = {0, 0};
  unsigned char *bytes = NULL, signature[64];
  size_t size = 0;
  (void)self;
  for (int i = 0; i < count; i++) {
    if (i < 2 && JS_IsNumber(given[i])) JS_ToInt64(js, numbers + i, given[i]);
    else if (!JS_IsUndefined(given[i]) && (bytes = JS_GetUint8Array(js, &size, given[i])) == NULL) return JS_EXCEPTION;
  }
  int first = (int)numbers[0], reason = 0;
  socklen_t reason_size = sizeof reason;
  struct timespec now;
  ssize_t done;
  switch (which) {
  case RANDOM:
    errno = EIO;
    return checked(js, e->host.random ? e->host.random(e->host.context, bytes, size) : myelin_posix_random(bytes, size));
  case NOW:
    clock_gettime(CLOCK_MONOTONIC, &now);
    return JS_NewFloat64(js, (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6);
  case DIAL: return dial(js, e, (const char *)bytes, first, (int)numbers[1]);
  case FAULT:
    if (getsockopt(first, SOL_SOCKET, SO_ERROR, &reason, &reason_size) < 0) reason = errno;
    return reason == 0 ? JS_UNDEFINED : JS_NewString(js, strerror(reason));
  case RECEIVE: return receive(js, first);
  case SEND:
    done = send(first, bytes, size, MSG_NOSIGNAL);
    return checked(js, done < 0 && must_wait() ? 0 : done);
  case END: return shutdown(first, SHUT_WR), JS_UNDEFINED;
  /* The door stays open until the thread has ended, so that its number is not used again. */
  case CLOSE: return (void)(first == e->door ? shutdown(first, SHUT_WR) : close(first)), JS_UNDEFINED;
  case POLL:
    done = poll((struct pollfd *)(void *)bytes, (nfds_t)(size / sizeof(struct pollfd)), first);
    return checked(js, done < 0 && must_wait() ? 0 : done);
  case OPEN: return open_home(js, e);
  case READ: return e->home.file < 0 ? JS_UNDEFINED : checked(js, myelin_home_read(&e->home, bytes, size));
  case WRITE: return checked(js, myelin_home_write(&e->home, numbers[0], bytes, size));
  case REPLACE: return checked(js, myelin_home_replace(&e->home, bytes, size));
  case RELEASE: return myelin_home_close(&e->home), JS_UNDEFINED;
  case SIGN:
    if (e->host.sign == NULL || e->host.sign(e->host.context, bytes, size, signature) < 0)
      return JS_ThrowPlainError(js, "the host did not sign");
    return JS_NewUint8ArrayCopy(js, signature, sizeof signature);
  default: return report(e, (const char *)bytes), JS_UNDEFINED;
  }
}

/* native.ts writes these as an int and two shorts. */
typedef char pollfd_has_eight_bytes[sizeof(struct pollfd) == 8 && POLLIN == 1 && POLLOUT == 4 ? 1 : -1];

static JSValue native_object(JSContext *js, const engine *e) {
  JSValue native = JS_NewObject(js);
  for (int i = 0; i <= LOG; i++)
    JS_SetPropertyStr(js, native, names[i], JS_NewCFunctionMagic(js, call_system, names[i], 0, JS_CFUNC_generic_magic, i));
  JS_SetPropertyStr(js, native, "door", JS_NewInt32(js, e->door));
  if (e->path != NULL) JS_SetPropertyStr(js, native, "home", JS_NewString(js, e->path));
  if (e->name != NULL) JS_SetPropertyStr(js, native, "name", JS_NewString(js, e->name));
  if (e->host.public_key != NULL)
    JS_SetPropertyStr(js, native, "publicKey", JS_NewUint8ArrayCopy(js, e->public_key, sizeof e->public_key));
  return native;
}

/* Returns whether the value is an exception, which is reported then. */
static int has_failed(JSContext *js, JSValueConst value) {
  if (!JS_IsException(value)) return 0;
  JSValue error = JS_GetException(js);
  const char *text = JS_ToCString(js, error);
  report(JS_GetContextOpaque(js), text == NULL ? "the engine has no memory" : text);
  JS_FreeCString(js, text);
  JS_FreeValue(js, error);
  return 1;
}

static void run_script(JSContext *js, engine *e) {
  JS_SetContextOpaque(js, e);
  JSValue loaded = JS_Eval(js, myelin_agent_script, myelin_agent_script_size, "myelin-agent.js", JS_EVAL_TYPE_GLOBAL);
  if (has_failed(js, loaded)) return;
  JSValue global = JS_GetGlobalObject(js), module = JS_GetPropertyStr(js, global, "myelin");
  JSValue run = JS_GetPropertyStr(js, module, "runNative"), native = native_object(js, e);
  JSValue step = JS_Call(js, run, JS_UNDEFINED, 1, &native);
  for (int goes_on = !has_failed(js, step); goes_on;) {
    JSContext *owner;
    for (int ran; (ran = JS_ExecutePendingJob(JS_GetRuntime(js), &owner)) != 0;)
      if (ran < 0) has_failed(js, JS_EXCEPTION);
    JSValue result = JS_Call(js, step, JS_UNDEFINED, 0, NULL);
    goes_on = !has_failed(js, result) && JS_ToBool(js, result) > 0;
  }
  JSValue all[] = {step, native, run, module, global, loaded};
  for (size_t i = 0; i < sizeof all / sizeof *all; i++) JS_FreeValue(js, all[i]);
}

static void *run_engine(void *context) {
  engine *e = context;
  JSRuntime *runtime = JS_NewRuntime();
  JSContext *js = runtime == NULL ? NULL : JS_NewContext(runtime);
  if (js != NULL) {
    JS_SetMaxStackSize(runtime, STACK_BYTES / 2);
    run_script(js, e);
    JS_FreeContext(js);
  }
  if (runtime != NULL) JS_FreeRuntime(runtime);
  myelin_home_close(&e->home);
  shutdown(e->door, SHUT_RDWR);
  return NULL;
}

static void free_engine(engine *e) {
  if (e->door >= 0) close(e->door);
  free(e->path);
  free(e->name);
  free(e);
}

/* The agent closes because its door has. */
static void await_engine(void *context) {
  pthread_join(((engine *)context)->thread, NULL);
  free_engine(context);
}

static int start_engine(engine *e) {
  pthread_attr_t settings;
  if ((errno = pthread_attr_init(&settings)) != 0) return -1;
  int reason = pthread_attr_setstacksize(&settings, STACK_BYTES);
  if (reason == 0) reason = pthread_create(&e->thread, &settings, run_engine, e);
  pthread_attr_destroy(&settings);
  return (errno = reason) == 0 ? 0 : -1;
}

myelin *myelin_embed(const myelin_host *host, const char *home, const char *name) {
  int pair[2] = {-1, -1};
  engine *e = calloc(1, sizeof *e);
  if (e == NULL) return NULL;
  if (host != NULL) e->host = *host;
  if (e->host.public_key != NULL) memcpy(e->public_key, e->host.public_key, sizeof e->public_key);
  /* With half of a key, the agent must refuse to start, and not make one of its own. */
  if (e->host.sign != NULL) e->host.public_key = e->public_key;
  e->home.folder = e->home.lock = e->home.file = -1;
  int is_ready = (home == NULL || (e->path = strdup(home)) != NULL) && (name == NULL || (e->name = strdup(name)) != NULL) &&
                 socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 && myelin_posix_prepare(pair[1]) == 0;
  e->door = pair[1];
  if (is_ready && start_engine(e) == 0) return myelin_adopt(pair[0], await_engine, e);
  int reason = errno;
  if (pair[0] >= 0) close(pair[0]);
  free_engine(e);
  errno = reason;
  return myelin_adopt(-1, NULL, NULL);
}
