/* Runs the commands of sdks/compliance with this package. */
#define _POSIX_C_SOURCE 200809L

#include "driver.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 4, NAMES_MAX = 16, HELD_MAX = 16 };

typedef struct kept {
  struct kept *next;
  char *line;
} kept;

myelin *agent;
static struct {
  char name[128];
  uint32_t channel;
} names[NAMES_MAX];
static int names_count;
static kept *first, **last = &first;
static struct {
  uint32_t channel, number;
  int is_request;
} held[HELD_MAX];
static int held_count, has_stumbled;
static uint32_t stream;

text read_text(const char *written) {
  text made = {NULL, strlen(written)};
  if (*written == '*') made.size = strtoul(written + 1, NULL, 10);
  if (strcmp(written, "-") == 0) made.size = 0;
  made.bytes = malloc(made.size + 1);
  if (*written == '*') memset(made.bytes, 'x', made.size);
  else memcpy(made.bytes, written, made.size);
  made.bytes[made.size] = 0;
  return made;
}

/* The reverse of read_text. Free the result. */
char *describe(const char *type, const void *payload, size_t size) {
  const char *bytes = payload;
  size_t same = 0;
  char *line = malloc(strlen(type) + size + 40);
  while (same < size && bytes[same] == 'x') same++;
  if (size == 0) sprintf(line, "%s -", type);
  else if (size > 100 && same == size) sprintf(line, "%s *%lu", type, (unsigned long)size);
  else sprintf(line, "%s %.*s", type, (int)size, bytes);
  return line;
}

static int is(const myelin_message *message, const char *written) {
  return message->size == strlen(written) && memcmp(message->payload, written, message->size) == 0;
}

void note(const char *type, const void *payload, size_t size) {
  kept *one = calloc(1, sizeof *one);
  one->line = describe(type, payload, size);
  *last = one;
  last = &one->next;
}

/* Leaves the answer to `release`. */
void hold(const myelin_message *message) {
  held[held_count].channel = message->channel;
  held[held_count].is_request = message->operation == MYELIN_REQUEST;
  held[held_count++].number = message->number;
}

/* Does what a message says, and answers with its text. */
void obey(myelin *m, const myelin_message *message, void *context) {
  (void)context;
  note(message->type, message->payload, message->size);
  int64_t left_ms = myelin_time_left(m, message->number);
  int is_request = message->operation == MYELIN_REQUEST;
  int stumbles = is(message, "stumble") && !has_stumbled;
  has_stumbled |= stumbles;
  if (is(message, "hold")) {
    hold(message);
    myelin_pause(m, message->channel);
  } else if (message->number == 0) return;
  else if (is(message, "wait")) await_cancellation(message->number);
  else if (is(message, "deadline") && left_ms > 0 && left_ms <= 10000) myelin_answer(m, message->number, "soon", 4);
  else if (is(message, "refuse")) myelin_refuse(m, message->number, "not today");
  else if (is(message, "break") || stumbles) myelin_fail(m, message->number, "a secret of the program");
  else myelin_answer(m, message->number, message->payload, is_request ? message->size : 0);
  /* The cases fail unless a second end of a message does. */
  if (!is_request && message->number != 0 && is(message, "letter") && myelin_fail(m, message->number, "twice") == 0) abort();
}

/* Sends back what it reads. */
static void echo(myelin *m, const myelin_message *message, void *context) {
  char bytes[4096];
  int64_t count;
  (void)context;
  while ((count = myelin_read(m, message->number, bytes, sizeof bytes)) > 0)
    if (myelin_write(m, message->number, bytes, (size_t)count) < 0) break;
  myelin_end(m, message->number);
  myelin_close(m, message->number);
}

static void release(void) {
  for (int i = 0; i < held_count; i++) {
    if (held[i].number != 0) myelin_answer(agent, held[i].number, "hold", held[i].is_request ? 4 : 0);
    myelin_resume(agent, held[i].channel);
  }
  held_count = 0;
}

/* Writes {"name":["one","two"]} without the braces, or nothing for -. */
static void add_list(char *options, const char *name, char *list) {
  if (strcmp(list, "-") == 0) return;
  if (*options != 0) strcat(options, ",");
  sprintf(options + strlen(options), "\"%s\":[", name);
  const char *comma = "";
  for (char *one = strtok(list, ","); one != NULL; one = strtok(NULL, ","), comma = ",")
    sprintf(options + strlen(options), "%s\"%s\"", comma, one);
  strcat(options, "]");
}

static int greeted(void) { return myelin_code(agent) == NULL ? 0 : -1; }

static int events[NAMES_MAX], events_count, events_taken;

static void keep_event(int event, const char *line, void *context) {
  (void)line, (void)context;
  if (events_count < NAMES_MAX) events[events_count++] = event;
}

static int connect_to(char **words, int is_reconnecting) {
  char options[1024] = "{\"version\":1";
  add_list(options, "types", words[1]);
  add_list(options, "peers", words[2]);
  end_long_work();
  myelin_destroy(agent);
  strcat(options, "}");
  events_count = events_taken = 0;
  agent = is_reconnecting ? myelin_connect_reconnecting(words[0], options, keep_event, NULL) : myelin_connect(words[0], options);
  return greeted();
}

static int start(char *line) {
  const char *flags[16] = {NULL};
  int count = 0;
  for (char *word = strtok(line, " "); word != NULL && count < 15; word = strtok(NULL, " ")) flags[count++] = word;
  end_long_work();
  myelin_destroy(agent);
  agent = myelin_create(flags);
  return greeted();
}

int keep_channel(const char *name, int64_t channel) {
  if (channel < 0) return -1;
  snprintf(names[names_count].name, sizeof names->name, "%s", name);
  names[names_count++].channel = (uint32_t)channel;
  return 0;
}

static int open_channel(const char *name, int operation, const char *type, const char *options) {
  return keep_channel(name, myelin_open(agent, operation, NULL, type, options, operation == MYELIN_ACCEPT ? echo : obey, NULL));
}

static int leave(const char *name) {
  for (int i = names_count - 1; i >= 0; i--)
    if (strcmp(names[i].name, name) == 0 && myelin_close(agent, names[i].channel) < 0) return -1;
  return leave_queue(name);
}

char *result; /* what follows ok, or NULL */

static int next(void) {
  while (first == NULL)
    if (tend(), first == NULL && myelin_poll(agent, -1) < 0) return -1;
  kept *one = first;
  result = one->line;
  first = one->next;
  if (first == NULL) last = &first;
  free(one);
  return 0;
}

static int next_event(void) {
  while (events_taken == events_count)
    if (tend(), myelin_poll(agent, 50) < 0) return -1;
  int event = events[events_taken++];
  const char *name = event == MYELIN_LOST ? "lost" : event == MYELIN_BACK ? "back" : "refused";
  result = describe("", name, strlen(name));
  return 0;
}

static int read_stream(void) {
  size_t size = 0, room = 1 << 16;
  char *bytes = malloc(room);
  int64_t count;
  while ((count = myelin_read(agent, stream, bytes + size, room - size)) > 0) {
    size += (size_t)count;
    if (size == room) bytes = realloc(bytes, room *= 2);
  }
  result = describe("", bytes, size);
  free(bytes);
  return (int)count;
}

static int close_agent(void) {
  end_long_work();
  myelin_destroy(agent);
  /* What comes next meets a connection that is closed. */
  agent = myelin_connect("", NULL);
  while (first != NULL) {
    next();
    free(result);
  }
  result = NULL;
  names_count = held_count = has_stumbled = 0;
  return 0;
}

/* Runs an operation whose answer is of interest. */
static int ask(int operation, const char *peer, const char *type, const char *options, text payload) {
  myelin_message answer;
  char field[64];
  if (myelin_operate(agent, operation, peer, type, options, payload.bytes, payload.size, &answer) < 0) return -1;
  if (operation == MYELIN_REQUEST) result = describe(answer.type, answer.payload, answer.size);
  else if (operation == MYELIN_CALL) result = describe("", answer.payload, answer.size);
  else if (myelin_field(answer.payload, operation == MYELIN_PUBLISH ? "delivered" : "level", field, sizeof field) > 0)
    result = describe("", field, strlen(field));
  myelin_free(&answer);
  return 0;
}

static int run_operation(const char *name, char **w, text payload) {
  char options[256] = "";
  if (strcmp(name, "send") == 0) return myelin_send(agent, w[0], w[1], payload.bytes, payload.size);
  if (strcmp(name, "deliver") == 0)
    return ask(MYELIN_MESSAGE, w[0], w[1], "{\"delivery\":\"at-least-once\"}", payload);
  if (strcmp(name, "burst") == 0) {
    for (int i = atoi(w[2]); i > 0; i--)
      if (myelin_send(agent, w[0], w[1], payload.bytes, payload.size) < 0) return -1;
    return 0;
  }
  if (strcmp(name, "mail") == 0) {
    sprintf(options, "{\"receipt\":\"%s\"}", w[2]);
    return ask(MYELIN_MESSAGE, w[0], w[1], options, payload);
  }
  if (strcmp(name, "keyed") == 0) {
    char keyed[160];
    snprintf(keyed, sizeof keyed, "{\"receipt\":\"%.9s\",\"idempotencyKey\":\"%.40s\"}", w[2], w[1]);
    return myelin_operate(agent, MYELIN_MESSAGE, w[0], "note", keyed, payload.bytes, payload.size, NULL);
  }
  if (strcmp(name, "request") == 0) {
    if (atoi(w[2]) > 0) sprintf(options, "{\"timeoutMs\":%d}", atoi(w[2]));
    return ask(MYELIN_REQUEST, w[0], w[1], options, payload);
  }
  if (strcmp(name, "publish") == 0) return ask(MYELIN_PUBLISH, NULL, w[0], NULL, payload);
  if (strcmp(name, "call") == 0) return ask(MYELIN_CALL, NULL, w[0], NULL, payload);
  if (strcmp(name, "write") == 0) return myelin_write(agent, stream, payload.bytes, payload.size);
  return run_long_work(name, w, payload);
}

static int run(const char *name, char **w, char *rest) {
  if (strcmp(name, "connect") == 0) return connect_to(w, 0);
  if (strcmp(name, "start") == 0) return start(rest);
  if (strcmp(name, "close") == 0) return close_agent();
  if (strcmp(name, "next") == 0) return next();
  if (strcmp(name, "release") == 0) return release(), 0;
  if (strcmp(name, "leave") == 0) return leave(w[0]);
  if (strcmp(name, "handle") == 0) return open_channel(w[0], MYELIN_LISTEN, w[0], NULL);
  if (strcmp(name, "share") == 0) return open_channel(w[0], MYELIN_LISTEN, w[0], "{\"isShared\":true}");
  if (strcmp(name, "subscribe") == 0) return open_channel(w[0], MYELIN_SUBSCRIBE, w[0], NULL);
  if (strcmp(name, "accept") == 0) return open_channel(w[0], MYELIN_ACCEPT, w[0], NULL);
  if (strcmp(name, "inbox") == 0) {
    char options[256] = "";
    char types[256];
    snprintf(types, sizeof types, "%s", w[0]);
    add_list(options, "types", types);
    char whole[300];
    snprintf(whole, sizeof whole, "{%s}", options);
    return open_channel(w[0], MYELIN_INBOX, NULL, *options == 0 ? NULL : whole);
  }
  if (strcmp(name, "reader") == 0) return open_reader(w[0], w[1], rest);
  if (strcmp(name, "ended") == 0) return await_reader_end();
  if (strcmp(name, "stream") == 0) {
    int64_t opened = myelin_stream(agent, w[0], w[1]);
    if (opened > 0) stream = (uint32_t)opened;
    return opened < 0 ? -1 : 0;
  }
  if (strcmp(name, "abandon") == 0) return myelin_close(agent, stream);
  if (strcmp(name, "end") == 0) return myelin_end(agent, stream);
  if (strcmp(name, "read") == 0) return read_stream();
  if (strcmp(name, "reconnect") == 0) return connect_to(w, 1);
  if (strcmp(name, "event") == 0) return next_event();
  text payload = read_text(rest);
  int outcome = run_operation(name, w, payload);
  free(payload.bytes);
  return outcome;
}

/* How many words stand before the text, which may contain spaces. */
static int words_of(const char *name) {
  static const char *const three[] = {"connect", "burst", "mail", "keyed", "request", "reconnect", NULL};
  static const char *const two[] = {"send", "deliver", "stream", "ask", "ask-stream", "serve", "anycast", "submit", "job",
                                    "work", "reader", NULL};
  static const char *const none[] = {"start", "write", "end", "abandon", "read", "next", "release", "close", NULL};
  static const char *const *const lists[] = {none, two, three};
  static const int counts[] = {0, 2, 3};
  for (int i = 0; i < 3; i++)
    for (const char *const *one = lists[i]; *one != NULL; one++)
      if (strcmp(*one, name) == 0) return counts[i];
  return 1;
}

/* Takes a word from the beginning of a line. */
static char *cut(char **line) {
  char *word = *line, *space = strchr(word, ' ');
  *line = space == NULL ? word + strlen(word) : space + 1;
  if (space != NULL) *space = 0;
  return word;
}

static void run_line(char *line) {
  line[strcspn(line, "\n")] = 0;
  char *words[WORDS_MAX], *name = cut(&line);
  for (int i = 0; i < words_of(name); i++) words[i] = cut(&line);
  result = NULL;
  if (run(name, words, line) < 0) printf("error %s\n", myelin_code(agent));
  else if (result != NULL) printf("ok %s\n", result + (*result == ' '));
  else printf("ok\n");
  free(result);
  fflush(stdout);
}

int main(void) {
  char *line = NULL;
  size_t room = 0;
  for (;;) {
    /* Messages are handled while no command comes. */
    int count = agent == NULL ? -1 : 1;
    while (count > 0) count = (tend(), myelin_poll(agent, 0));
    int is_open = count == 0;
    struct pollfd both[2] = {{0, POLLIN, 0}, {is_open ? myelin_fd(agent) : -1, POLLIN, 0}};
    poll(both, 2, is_open ? myelin_timeout(agent) : -1);
    if (both[0].revents == 0) continue;
    if (getline(&line, &room, stdin) < 0) break;
    run_line(line);
  }
  free(line);
  end_long_work();
  myelin_destroy(agent);
  return 0;
}
