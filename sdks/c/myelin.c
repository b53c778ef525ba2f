/* Talks to an agent through the door (spec/sdk-protocol.md). myelin.h describes the functions.
 *
 * Frames that arrive wait in the queue of their channel or stream, which its credit bounds. They are only
 * read from there by functions that wait, so nothing here needs a thread or a lock. */
#define _POSIX_C_SOURCE 200809L
#ifdef __APPLE__
#define _DARWIN_C_SOURCE
#endif

#include "myelin.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0 /* macOS has SO_NOSIGPIPE instead */
#endif

enum { HELLO = 1, FAIL = 3, CLOSE = 4, CREDIT = 5, DATA = 15, END = 16, FOLLOW = 18, CANCEL = 19, PART = 20, READ = 23 };
enum { GROUP_FLAG = 1, TOPIC_FLAG = 2, STREAMED_FLAG = 4 };

#define HEAD_BYTES 20
#define FRAME_BYTES_MAX 16842752
#define CREDIT_BYTES 1048576
/* How far a handler or method may run ahead of myelin_next. */
#define VALUES_CREDIT_BYTES 65536
#define VALUES_CREDIT "\"credit\":65536"
#define CHUNK_BYTES 65536
/* Callbacks can wait, and run further ones meanwhile; deeper than this, messages have to wait instead. */
#define DEPTH_MAX 8
/* An agent ends by itself once its last messages have arrived or stand still. A full queue takes this
   long at the minimum rate. */
#define EXIT_MS_MAX 1200000
/* How long a new operation waits for an agent that is away, and the pauses before another attempt to reach it and to
   open what it has refused. */
#define RETURN_MS 10000
#define REDIAL_MS 100
#define RESTORE_MS 1000
#define RELEASE_MS_MAX 86400000
#define AGENT_NUMBER_MIN 0x80000000u

typedef struct frame {
  struct frame *next;
  myelin_message message;
  uint32_t id;
  int flags;
  uint32_t connection; /* on which it has arrived */
  size_t cost; /* of the whole frame */
  size_t read; /* by myelin_read */
  size_t filled;
  unsigned char bytes[]; /* payload, and then the texts */
} frame;

/* What myelin_next reads. */
typedef enum values { NO_VALUES, ONE_ANSWER, STREAMED_ANSWER, FOLLOWED } values;

/* How a channel is opened again, under the same number. */
typedef struct reopening {
  int operation, flags, is_unanswered;
  const char *peer, *type, *options, *parameters;
  char refusal[64]; /* the code that was reported last */
  char texts[];
} reopening;

/* A channel or stream, or values. */
typedef struct entry {
  struct entry *next;
  uint32_t id;
  values values;
  int is_request;
  myelin_callback callback;
  void *context;
  frame *first, **last;
  size_t handled; /* without credit for it yet */
  int is_paused, is_ended, is_written;
  int is_counted;       /* a reader, which gets one message at a time */
  int is_lost;          /* The agent does not have it. */
  reopening *reopening; /* or NULL */
  int64_t room; /* for bytes of a stream to the peer */
  char code[64];
} entry;

/* A request, or a message with a number, that the program has not answered yet. */
typedef struct question {
  struct question *next;
  uint32_t number;
  int is_request, is_streamed, is_watched, is_counted;
  uint32_t channel;
  size_t owed;         /* credit that returns with the answer */
  int64_t deadline_ms; /* or -1 */
  int64_t room;        /* for parts */
  char code[64];       /* why it takes no more parts */
} question;

/* An operation that waits for its answer. It lives on the stack. */
typedef struct waiting {
  struct waiting *next;
  uint32_t id;
  frame *answer;
} waiting;

struct myelin {
  pid_t follower; /* the process that has last followed a method */
  int fd;
  pid_t child;
  void (*closed)(void *context); /* waits for an embedded agent */
  void *closed_context;
  int is_closed, depth;
  int has_news;  /* for myelin_poll, other than messages */
  uint32_t next_id;
  int64_t window;
  entry *entries;
  entry *turn; /* after whose messages others come first */
  question *questions;
  waiting *waits;
  frame *partial;
  struct sockaddr_un address;
  char *hello; /* its options; NULL unless the program reconnects */
  char program[40]; /* what the agent calls this program; the next hello repeats it */
  myelin_report report;
  void *report_context;
  uint32_t connection; /* counts from 1, and rises when one ends */
  uint32_t pinned;     /* the connection that the next operation needs, or 0 */
  uint32_t greeting;   /* the number of a hello that is not answered yet, or 0 */
  int is_away;         /* from the end of a connection until the answer to the next hello */
  int is_returning;    /* from then until the agent has answered for each channel */
  int64_t retry_ms;    /* when to dial or restore next, or 0 */
  /* Each connection has the same numbers of the agent, so the program gets them shifted behind those before. */
  uint32_t number_offset, number_count;
  char refusal[64];
  size_t input_from, input_to;
  unsigned char input[CHUNK_BYTES];
  char id[128], code[64], reason[1024], end_code[64], end_reason[1024];
};

/* Errors */

static int fail(myelin *m, const char *code, const char *reason) {
  snprintf(m->code, sizeof m->code, "%s", code);
  snprintf(m->reason, sizeof m->reason, "%s", reason);
  return -1;
}

static int succeed(myelin *m) {
  m->code[0] = m->reason[0] = 0;
  return 0;
}

static void lose(myelin *m);
static int take_restoration(myelin *m, const frame *f);
static int pump(myelin *m, int timeout_ms);
static void report(myelin *m, int event, const char *what, const char *reason);

/* Ends the connection. The first reason counts. */
static int end(myelin *m, const char *code, const char *reason) {
  if (!m->is_closed && m->end_code[0] == 0) {
    snprintf(m->end_code, sizeof m->end_code, "%s", code);
    snprintf(m->end_reason, sizeof m->end_reason, "%s", reason);
  }
  if (!m->is_closed && m->hello != NULL) lose(m);
  m->is_closed = 1;
  return fail(m, m->end_code, m->end_reason);
}

static int fail_closed(myelin *m) { return fail(m, m->end_code, m->end_reason); }

int myelin_set_error(myelin *m, const char *code, const char *reason) { return fail(m, code, reason); }

/* Reads the payload of a fail frame. */
static void read_fault(const frame *f, char *code, size_t code_size, char *reason, size_t reason_size) {
  if (myelin_field(f->message.payload, "code", code, code_size) < 0)
    snprintf(code, code_size, "DOOR_PROTOCOL");
  if (myelin_field(f->message.payload, "message", reason, reason_size) < 0) reason[0] = 0;
}

/* JSON */

static const char *text_end(const char *at) {
  while (*at != 0 && *at != '"') at += *at == '\\' && at[1] != 0 ? 2 : 1;
  return at;
}

/* Reads four hexadecimal digits, or returns -1. */
static long hex4(const char *at) {
  char digits[5] = "";
  if (strspn(at, "0123456789abcdefABCDEF") < 4) return -1;
  memcpy(digits, at, 4);
  return strtol(digits, NULL, 16);
}

/* Copies a text without its escapes. Returns -1 if it has no end or does not fit. */
static int copy_text(const char *at, char *target, size_t size) {
  static const char escapes[] = "b\bf\fn\nr\rt\t";
  const char *last = text_end(at);
  size_t length = 0;
  if (*last == 0) return -1;
  for (; at < last; at++) {
    if (length + 4 > size) return -1;
    if (*at != '\\') {
      target[length++] = *at;
      continue;
    }
    const char *known = strchr(escapes, *++at);
    long code = *at == 'u' ? hex4(at + 1) : -1;
    if (code < 0) {
      target[length++] = known != NULL ? known[1] : *at;
      continue;
    }
    at += 4;
    if (code < 0x80) {
      target[length++] = (char)code;
      continue;
    }
    /* Halves of a pair stay as they are: the agent escapes only those that are broken. */
    if (code >= 0x800) target[length++] = (char)(0xe0 | code >> 12);
    target[length++] = (char)(code < 0x800 ? 0xc0 | code >> 6 : 0x80 | (code >> 6 & 0x3f));
    target[length++] = (char)(0x80 | (code & 0x3f));
  }
  target[length] = 0;
  return (int)length;
}

/* The length of the object that begins here, or of what there is of it. */
static size_t object_length(const char *start) {
  const char *at = start;
  for (int depth = 0; *at != 0; at++) {
    if (*at == '"' && *(at = text_end(at + 1)) == 0) break;
    if (*at == '{') depth++;
    if (*at == '}' && --depth == 0) return (size_t)(at + 1 - start);
  }
  return (size_t)(at - start);
}

int myelin_field(const char *json, const char *name, char *target, size_t size) {
  int depth = 0;
  for (const char *at = json; *at != 0; at++) {
    if (*at == '{' || *at == '[') depth++;
    else if (*at == '}' || *at == ']') depth--;
    else if (*at == '"') {
      const char *text = at + 1;
      at = text_end(text);
      if (*at == 0) return -1;
      if (depth != 1 || at[1] != ':' || (size_t)(at - text) != strlen(name)) continue;
      if (strncmp(text, name, (size_t)(at - text)) != 0) continue;
      if (at[2] == '"') return copy_text(at + 3, target, size);
      size_t length = at[2] == '{' ? object_length(at + 2) : strcspn(at + 2, ",}]");
      if (length >= size) return -1;
      memcpy(target, at + 2, length);
      target[length] = 0;
      return (int)length;
    }
  }
  return -1;
}

void myelin_quote(char *target, const char *text) {
  *target++ = '"';
  for (; *text != 0; text++) {
    if ((unsigned char)*text < 0x20) target += sprintf(target, "\\u%04x", (unsigned)*text);
    else {
      if (*text == '"' || *text == '\\') *target++ = '\\';
      *target++ = *text;
    }
  }
  strcpy(target, "\"");
}

/* An object with a pair and then those of the options, which may be NULL. The value is a text, unless it is NULL
 * and the name is the whole pair. Free the result. */
static char *with_pair(myelin *m, const char *name, const char *value, const char *options) {
  static const char spaces[] = " \t\r\n";
  const char *rest = options == NULL ? "" : options + strspn(options, spaces);
  if (*rest != 0 && *rest != '{') return fail(m, "DOOR_PROTOCOL", "the options must be a JSON object"), NULL;
  rest = *rest == 0 ? "}" : rest + 1 + strspn(rest + 1, spaces);
  char *all = malloc(strlen(name) + 6 * strlen(value == NULL ? "" : value) + strlen(rest) + 8);
  if (all == NULL) return fail(m, "DOOR_CLOSED", "no memory for the options"), NULL;
  int length = sprintf(all, "{%s", name);
  if (value != NULL) myelin_quote(all + length, value);
  return strcat(strcat(all, *rest == '}' ? "" : ","), rest);
}

static int64_t number_field(const char *json, const char *name, int64_t otherwise) {
  char digits[32];
  return myelin_field(json, name, digits, sizeof digits) > 0 ? strtoll(digits, NULL, 10) : otherwise;
}

/* Requests that are being handled */

int64_t myelin_now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static question *find_question(const myelin *m, uint32_t number) {
  question *one = m->questions;
  while (one != NULL && one->number != number) one = one->next;
  return one;
}

static void add_question(myelin *m, const frame *f, int is_counted) {
  question *one = calloc(1, sizeof *one);
  if (one == NULL) {
    end(m, "DOOR_CLOSED", "no memory for a request");
    return;
  }
  int64_t left_ms = number_field(f->message.options, "timeoutMs", -1);
  one->number = f->message.number;
  one->is_request = f->message.operation == MYELIN_REQUEST;
  one->channel = f->message.channel;
  one->is_counted = is_counted;
  one->is_streamed = (f->flags & STREAMED_FLAG) != 0;
  one->deadline_ms = left_ms < 0 || left_ms > INT32_MAX ? -1 : myelin_now_ms() + left_ms;
  one->room = number_field(f->message.options, "credit", 0);
  one->next = m->questions;
  m->questions = one;
}

static void drop_question(myelin *m, uint32_t number) {
  question **at = &m->questions;
  while (*at != NULL && (*at)->number != number) at = &(*at)->next;
  question *one = *at;
  if (one != NULL) *at = one->next;
  free(one);
}

/* Channels and streams */

static entry *find(const myelin *m, uint32_t id) {
  entry *one = m->entries;
  while (one != NULL && one->id != id) one = one->next;
  return one;
}

static entry *add(myelin *m, uint32_t id) {
  entry *one = calloc(1, sizeof *one);
  if (one == NULL) return NULL;
  one->id = id;
  one->last = &one->first;
  one->room = CREDIT_BYTES;
  one->next = m->entries;
  m->entries = one;
  return one;
}

static void drop_frames(entry *one) {
  for (frame *f = one->first; f != NULL;) {
    frame *next = f->next;
    free(f);
    f = next;
  }
  one->first = NULL;
  one->last = &one->first;
}

static void drop(myelin *m, entry *one) {
  entry **at = &m->entries;
  while (*at != one) at = &(*at)->next;
  *at = one->next;
  if (m->turn == one) m->turn = NULL;
  drop_frames(one);
  free(one->reopening);
  free(one);
}

static void keep(entry *one, frame *f) {
  *one->last = f;
  one->last = &f->next;
}

static frame *shift(entry *one) {
  frame *f = one->first;
  one->first = f->next;
  if (one->first == NULL) one->last = &one->first;
  return f;
}

/* Reading */

static uint32_t get16(const unsigned char *at) { return (uint32_t)at[0] << 8 | at[1]; }
static uint32_t get32(const unsigned char *at) { return get16(at) << 16 | get16(at + 2); }

/* The number that the program sees for one of this connection. */
static uint32_t local_number(myelin *m, uint32_t number) {
  if (number < AGENT_NUMBER_MIN) return number;
  if (number - AGENT_NUMBER_MIN >= m->number_count) m->number_count = number - AGENT_NUMBER_MIN + 1;
  return (number + m->number_offset) | AGENT_NUMBER_MIN;
}

/* Begins a frame whose head has arrived. Returns NULL if that is invalid. */
static frame *begin_frame(myelin *m, const unsigned char *head) {
  size_t size = (size_t)get32(head) + 4, texts = get16(head + 6) + get16(head + 16) + get16(head + 18);
  if (size > FRAME_BYTES_MAX || size < HEAD_BYTES + texts) {
    end(m, "DOOR_PROTOCOL", "the agent sent an invalid frame");
    return NULL;
  }
  /* Room for the texts again, behind the payload, with a zero byte each. */
  frame *f = malloc(sizeof *f + size - HEAD_BYTES + texts + 4);
  if (f == NULL) {
    end(m, "DOOR_CLOSED", "no memory for a message");
    return NULL;
  }
  memset(f, 0, sizeof *f);
  f->cost = size;
  f->connection = m->connection;
  f->id = local_number(m, get32(head + 8));
  f->message.operation = head[4];
  f->flags = head[5];
  f->message.channel = f->id;
  f->message.number = get32(head + 12);
  if (head[4] == MYELIN_MESSAGE || head[4] == MYELIN_REQUEST) f->message.number = local_number(m, f->message.number);
  f->message.memory = f;
  /* Their lengths, until the texts are there. */
  f->message.size = get16(head + 6);
  f->read = get16(head + 16);
  f->filled = 0;
  f->message.payload = f->bytes + texts;
  return f;
}

/* Copies the texts behind the payload, so that each ends with a zero byte. */
static void finish_frame(frame *f) {
  size_t body = f->cost - HEAD_BYTES, texts = (size_t)((const unsigned char *)f->message.payload - f->bytes);
  size_t lengths[3] = {f->message.size, f->read, texts - f->message.size - f->read};
  const char **fields[3] = {&f->message.peer, &f->message.type, &f->message.options};
  unsigned char *from = f->bytes, *to = f->bytes + body;
  *to++ = 0;
  for (int i = 0; i < 3; i++) {
    memcpy(to, from, lengths[i]);
    *fields[i] = (char *)to;
    from += lengths[i];
    to += lengths[i];
    *to++ = 0;
  }
  f->message.size = body - texts;
  f->read = 0;
}

/* Answers what no callback takes. */
static void decline(myelin *m, const myelin_message *message, void *context) {
  (void)context;
  if (message->operation == MYELIN_STREAM) myelin_close(m, message->number);
  else if (message->number != 0) myelin_fail(m, message->number, "the program has stopped listening");
}

/* Takes credit or a cancellation. */
static void tell_question(myelin *m, const frame *f) {
  question *asked = find_question(m, f->id);
  char reason[1];
  if (asked == NULL) return;
  m->has_news |= asked->is_watched;
  if (f->message.operation == CREDIT) asked->room += f->message.number;
  else if (asked->code[0] == 0) read_fault(f, asked->code, sizeof asked->code, reason, sizeof reason);
}

static void route(myelin *m, frame *f) {
  int operation = f->message.operation;
  if (m->hello != NULL && (m->is_closed || take_restoration(m, f))) {
    free(f);
    return;
  }
  if (operation == MYELIN_ANSWER || operation == FAIL) {
    for (waiting *one = m->waits; one != NULL; one = one->next) {
      if (one->id != f->id || one->answer != NULL) continue;
      one->answer = f;
      return;
    }
    /* Without a number, the agent says why it ends the connection. */
    if (operation == FAIL && f->id == 0)
      read_fault(f, m->end_code, sizeof m->end_code, m->end_reason, sizeof m->end_reason);
  }
  entry *one = find(m, operation == MYELIN_STREAM ? f->message.number : f->id);
  int is_last = operation == MYELIN_ANSWER || operation == FAIL || operation == CLOSE;
  if (one != NULL && one->values != NO_VALUES && (is_last || operation == PART || operation == MYELIN_MESSAGE)) {
    one->is_ended |= is_last;
    m->has_news = 1;
    keep(one, f);
    return;
  }
  if (operation == MYELIN_REQUEST || (operation == MYELIN_MESSAGE && f->message.number != 0))
    add_question(m, f, one != NULL && one->is_counted);
  if (operation == CREDIT || operation == CANCEL) tell_question(m, f);
  if (operation == MYELIN_STREAM) {
    f->message.channel = f->message.number;
    f->message.number = f->id;
    if (add(m, f->id) == NULL) end(m, "DOOR_CLOSED", "no memory for a stream");
  }
  if (operation == MYELIN_MESSAGE || operation == MYELIN_REQUEST || operation == MYELIN_STREAM) {
    /* The first entry declines what belongs to none. */
    keep(one != NULL && one->callback != NULL ? one : find(m, 0), f);
    return;
  }
  if (operation == CREDIT && f->id == 0) m->window += f->message.number;
  if (one != NULL) {
    if (operation == DATA) {
      keep(one, f);
      return;
    }
    if (operation == CREDIT) one->room += f->message.number;
    else if (operation == END) one->is_ended = 1;
    else if (operation == CLOSE) {
      one->is_ended = 1;
      if (!one->is_written) snprintf(one->code, sizeof one->code, "DOOR_CLOSED");
    } else if (operation == FAIL) {
      char reason[1024];
      read_fault(f, one->code, sizeof one->code, reason, sizeof reason);
      one->is_ended = 1;
      if (one->is_counted) report(m, MYELIN_REFUSED, "the agent has ended a reader", reason);
    }
    m->has_news |= one->is_counted && one->is_ended;
  }
  free(f);
}

/* Takes frames out of the input. Returns 0, or -1 if one is invalid. */
static int take(myelin *m) {
  for (;;) {
    size_t there = m->input_to - m->input_from;
    if (m->partial == NULL) {
      if (there < HEAD_BYTES) break;
      m->partial = begin_frame(m, m->input + m->input_from);
      if (m->partial == NULL) return -1;
      m->input_from += HEAD_BYTES;
      there -= HEAD_BYTES;
    }
    frame *f = m->partial;
    size_t missing = f->cost - HEAD_BYTES - f->filled, count = missing < there ? missing : there;
    memcpy(f->bytes + f->filled, m->input + m->input_from, count);
    f->filled += count;
    m->input_from += count;
    if (count < missing) break;
    m->partial = NULL;
    finish_frame(f);
    route(m, f);
  }
  memmove(m->input, m->input + m->input_from, m->input_to - m->input_from);
  m->input_to -= m->input_from;
  m->input_from = 0;
  return 0;
}

/* Reads what has arrived. Returns 0, or -1 if the connection has ended. */
static int receive(myelin *m) {
  frame *f = m->partial;
  size_t missing = f == NULL ? 0 : f->cost - HEAD_BYTES - f->filled;
  /* A long payload needs no copy. */
  int is_direct = missing >= CHUNK_BYTES;
  unsigned char *target = is_direct ? f->bytes + f->filled : m->input + m->input_to;
  ssize_t count = recv(m->fd, target, is_direct ? missing : CHUNK_BYTES - m->input_to, 0);
  if (count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return 0;
  if (count <= 0) return end(m, "DOOR_CLOSED", "the agent has gone");
  if (is_direct) f->filled += (size_t)count;
  else m->input_to += (size_t)count;
  return take(m);
}

/* Waits for input or, if wished, for room to write. Returns 0 if the time is over, and -1 at the end. */
static int await(myelin *m, short events, int timeout_ms) {
  struct pollfd one = {m->fd, events, 0};
  if (m->is_closed) return fail_closed(m);
  int count = poll(&one, 1, timeout_ms);
  if (count < 0) return errno == EINTR ? 0 : end(m, "DOOR_CLOSED", strerror(errno));
  if ((one.revents & ~POLLOUT) != 0 && receive(m) < 0) return -1;
  return count;
}

/* Writing */

static void put16(unsigned char *at, size_t value) {
  at[0] = (unsigned char)(value >> 8);
  at[1] = (unsigned char)value;
}

static void put32(unsigned char *at, size_t value) {
  put16(at, value >> 16);
  put16(at + 2, value);
}

typedef struct parts {
  int operation;
  uint32_t id, number;
  const char *peer, *type, *options;
  const void *payload;
  size_t size;
  int flags;
} parts;

/* Returns the length of the frame, or -1. */
static int64_t write_frame(myelin *m, const parts *p) {
  const char *texts[3] = {p->peer, p->type, p->options};
  size_t lengths[3], size = HEAD_BYTES + p->size;
  struct iovec pieces[5];
  for (int i = 0; i < 3; i++) {
    lengths[i] = texts[i] == NULL ? 0 : strlen(texts[i]);
    if (lengths[i] > 65535) size = FRAME_BYTES_MAX + 1;
    size += lengths[i];
    pieces[i + 1].iov_base = (void *)texts[i];
    pieces[i + 1].iov_len = lengths[i];
  }
  if (size > FRAME_BYTES_MAX || p->size > FRAME_BYTES_MAX)
    return fail(m, "DOOR_TOO_LARGE", "the message does not fit into a frame");
  uint32_t id = p->id < AGENT_NUMBER_MIN ? p->id : (p->id - m->number_offset) | AGENT_NUMBER_MIN;
  if (m->hello != NULL && id >= AGENT_NUMBER_MIN && id - AGENT_NUMBER_MIN >= m->number_count)
    return fail(m, "DOOR_CLOSED", "the agent that has sent it has gone");
  unsigned char head[HEAD_BYTES] = {0};
  put32(head, size - 4);
  head[4] = (unsigned char)p->operation;
  head[5] = (unsigned char)(p->operation == MYELIN_HEAR ? GROUP_FLAG : p->flags);
  put16(head + 6, lengths[0]);
  put32(head + 8, id);
  put32(head + 12, p->number);
  put16(head + 16, lengths[1]);
  put16(head + 18, lengths[2]);
  pieces[0].iov_base = head;
  pieces[0].iov_len = HEAD_BYTES;
  pieces[4].iov_base = (void *)p->payload;
  pieces[4].iov_len = p->size;
  struct msghdr message = {0};
  message.msg_iov = pieces;
  message.msg_iovlen = 5;
  for (size_t left = size; left > 0;) {
    if (m->is_closed) return fail_closed(m);
    ssize_t sent = sendmsg(m->fd, &message, MSG_NOSIGNAL);
    if (sent < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN && errno != EWOULDBLOCK) {
        /* The agent may have said why. */
        while (!m->is_closed) await(m, POLLIN, -1);
        return fail_closed(m);
      }
      /* Both sides must not wait for each other, so this one reads meanwhile. */
      if (await(m, POLLIN | POLLOUT, -1) < 0) return -1;
      continue;
    }
    left -= (size_t)sent;
    while (message.msg_iovlen > 0 && (size_t)sent >= message.msg_iov->iov_len) {
      sent -= (ssize_t)message.msg_iov->iov_len;
      message.msg_iov++;
      message.msg_iovlen--;
    }
    if (sent > 0) {
      message.msg_iov->iov_base = (char *)message.msg_iov->iov_base + sent;
      message.msg_iov->iov_len -= (size_t)sent;
    }
  }
  return (int64_t)size;
}

/* Notes what was handled, and returns credit a quarter of it at a time. */
static void return_credit(myelin *m, entry *one, size_t bytes) {
  if (one->is_lost) return;
  one->handled += bytes;
  if (!one->is_counted && one->handled < (one->values == NO_VALUES ? CREDIT_BYTES : VALUES_CREDIT_BYTES) / 4) return;
  parts p = {CREDIT, one->id, (uint32_t)one->handled, NULL, NULL, NULL, NULL, 0, 0};
  one->handled = 0;
  write_frame(m, &p);
}

/* Callbacks */

/* The next entry with a message for a callback. They take turns. */
static entry *next_ready(const myelin *m) {
  entry *start = m->turn == NULL ? NULL : m->turn->next, *one = start;
  for (int round = 0; round < 2; round++) {
    for (; one != NULL; one = one->next)
      if (one->first != NULL && one->callback != NULL && !one->is_paused) return one;
    one = m->entries;
  }
  return NULL;
}

/* Handles one message. Returns 0 if there is none. */
static int dispatch(myelin *m) {
  entry *one = m->depth < DEPTH_MAX ? next_ready(m) : NULL;
  if (one == NULL) return 0;
  frame *f = shift(one);
  m->turn = one;
  m->depth++;
  /* A request may have been cancelled while it waited for its turn. */
  const question *asked = f->message.operation == MYELIN_REQUEST ? find_question(m, f->message.number) : NULL;
  if (asked != NULL && asked->code[0] != 0) myelin_fail(m, asked->number, "the request was cancelled");
  /* The sender repeats a message whose answer is lost, or learns that it has failed. */
  else if (f->connection != m->connection && f->message.number != 0) decline(m, &f->message, NULL);
  else one->callback(m, &f->message, one->context);
  m->depth--;
  /* The callback may have closed its channel. */
  one = f->connection == m->connection ? find(m, f->message.channel) : NULL;
  question *open = one != NULL && one->is_counted ? find_question(m, f->message.number) : NULL;
  if (open != NULL) open->owed = f->cost;
  else if (one != NULL && one->id != 0 && f->message.operation != MYELIN_STREAM) return_credit(m, one, f->cost);
  free(f);
  return 1;
}

/* Handles a message or waits for one. */
static int step(myelin *m) { return dispatch(m) ? 0 : pump(m, -1) < 0 ? -1 : 0; }

int myelin_poll(myelin *m, int timeout_ms) {
  int count = 0;
  while (dispatch(m)) count++;
  int arrived = pump(m, count > 0 || m->has_news ? 0 : timeout_ms);
  while (arrived > 0 && dispatch(m)) count++;
  count += m->has_news;
  m->has_news = 0;
  return arrived < 0 && count == 0 ? -1 : count;
}

/* Reconnecting. Only `pump` replaces a connection, so that never happens within a frame. */

static void report(myelin *m, int event, const char *what, const char *reason) {
  char line[1400];
  snprintf(line, sizeof line, "%s: %s", what, reason);
  if (m->report != NULL) m->report(event, line, m->report_context);
  else fprintf(stderr, "myelin: %s\n", line);
}

int myelin_is_interruption(const myelin *m, const char *code) {
  const char *last = code == NULL ? NULL : strrchr(code, '_');
  return m->hello != NULL && last != NULL && (strcmp(last, "_CLOSED") == 0 || strcmp(code, "NODE_DAEMON_ABSENT") == 0);
}

/* Reports a fail frame once for as long as its code stays the same. */
static void report_refusal(myelin *m, const frame *f, const char *name, char last[64]) {
  char code[64], reason[1024], what[256];
  read_fault(f, code, sizeof code, reason, sizeof reason);
  if (myelin_is_interruption(m, code) || strcmp(code, last) == 0) return;
  strcpy(last, code);
  snprintf(what, sizeof what, "the agent refuses to restore \"%.128s\"; trying again: %s", name, code);
  report(m, MYELIN_REFUSED, what, reason);
}

/* Fails what was open on the connection that has ended, or marks it for the next one. */
static void lose(myelin *m) {
  for (entry *one = m->entries; one != NULL; one = one->next) {
    /* An entry without a number waits for the next connection. */
    if (one->id == 0 || one->id == UINT32_MAX || (one->values != NO_VALUES && one->is_ended)) continue;
    one->is_lost = 1;
    if (one->reopening != NULL) {
      one->reopening->is_unanswered = 0;
      if (one->values != NO_VALUES) drop_frames(one);
      continue;
    }
    if (one->code[0] == 0 && !(one->is_ended && one->is_written)) strcpy(one->code, "DOOR_CLOSED");
    one->is_ended = 1;
  }
  for (question *one = m->questions; one != NULL; one = one->next)
    if (one->code[0] == 0) strcpy(one->code, "DOOR_CLOSED");
  m->connection++;
  m->number_offset += m->number_count;
  m->number_count = m->greeting = m->is_returning = 0;
  m->retry_ms = myelin_now_ms() + REDIAL_MS;
  if (m->is_away) return;
  m->is_away = m->has_news = 1;
  report(m, MYELIN_LOST, "the agent has ended; reconnecting", m->end_reason);
}

static int has_extension(const frame *greeting, const char *quoted) {
  /* Quotes within a text have escapes, so only a key can look like this. */
  const char *list = strstr(greeting->message.payload, "\"extensions\":[");
  const char *found = list == NULL ? NULL : strstr(list, quoted);
  return found != NULL && found < list + strcspn(list, "]");
}

static int read_greeting(myelin *m, const frame *answer) {
  snprintf(m->id, sizeof m->id, "%s", answer->message.peer);
  m->window = number_field(answer->message.payload, "windowBytes", 0);
  if (myelin_field(answer->message.payload, "program", m->program, sizeof m->program) <= 0) m->program[0] = 0;
  if (m->window <= 0) return end(m, "DOOR_PROTOCOL", "the agent sent an invalid greeting");
  if (has_extension(answer, "\"read\"")) return 0;
  return end(m, "DOOR_PROTOCOL", "the agent runs a release of Myelin before 0.4.0; upgrade it, and start it again");
}

/* Takes the answer to a later hello, and what opens or ends a channel that is restored. Returns 0 for other frames. */
static int take_restoration(myelin *m, const frame *f) {
  int operation = f->message.operation;
  if (operation != MYELIN_ANSWER && operation != FAIL && operation != CLOSE) return 0;
  if (m->greeting != 0) {
    if (operation == FAIL) report_refusal(m, f, m->address.sun_path, m->refusal);
    if (operation != MYELIN_ANSWER) end(m, "DOOR_CLOSED", "the agent refuses the program");
    else if (read_greeting(m, f) == 0) {
      m->greeting = m->refusal[0] = m->is_away = 0;
      m->retry_ms = myelin_now_ms();
      m->is_returning = 1;
    }
    return 1;
  }
  entry *one = find(m, f->id);
  reopening *r = one == NULL ? NULL : one->reopening;
  if (r == NULL) return 0;
  if (operation == FAIL && one->is_counted && !r->is_unanswered) {
    char code[64], reason[1];
    read_fault(f, code, sizeof code, reason, sizeof reason);
    /* A reader outlives the end of its agent, but no other error. */
    if (!myelin_is_interruption(m, code)) return free(r), one->reopening = NULL, 0;
  }
  r->is_unanswered = 0;
  if (operation == MYELIN_ANSWER) return r->refusal[0] = 0, 1;
  if (operation == FAIL) report_refusal(m, f, *r->type != 0 ? r->type : *r->peer != 0 ? r->peer : "inbox", r->refusal);
  one->is_lost = 1;
  if (m->retry_ms == 0) m->retry_ms = myelin_now_ms() + RESTORE_MS;
  return 1;
}

static void prepare_socket(int fd) {
  fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
  fcntl(fd, F_SETFD, FD_CLOEXEC);
#ifdef SO_NOSIGPIPE
  int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#endif
}

static uint32_t next_number(myelin *m) {
  uint32_t id = m->next_id;
  m->next_id = id == INT32_MAX ? 1 : id + 1;
  return id;
}

/* Connects and says hello, without waiting. */
static void redial(myelin *m) {
  if (m->fd >= 0) close(m->fd);
  m->retry_ms = myelin_now_ms() + REDIAL_MS;
  if ((m->fd = socket(AF_UNIX, SOCK_STREAM, 0)) < 0) return;
  prepare_socket(m->fd);
  if (connect(m->fd, (struct sockaddr *)&m->address, sizeof m->address) < 0) return;
  free(m->partial);
  m->partial = NULL;
  m->input_from = m->input_to = 0;
  m->retry_ms = m->is_closed = m->end_code[0] = 0;
  parts p = {HELLO, m->greeting = next_number(m), 0, NULL, m->program, m->hello, NULL, 0, 0};
  write_frame(m, &p);
}

/* The lost entry that was opened first, behind this number. A pool needs its handler before it. */
static entry *next_lost(const myelin *m, uint32_t behind) {
  entry *first = NULL;
  for (entry *one = m->entries; one != NULL; one = one->next)
    if (one->is_lost && one->reopening != NULL && one->id > behind && (first == NULL || one->id < first->id)) first = one;
  return first;
}

/* Dials or restores if that is due. */
static void retry(myelin *m) {
  if (m->retry_ms == 0 || myelin_now_ms() < m->retry_ms) return;
  if (m->is_closed) {
    redial(m);
    return;
  }
  m->retry_ms = 0;
  for (entry *one = next_lost(m, 0); one != NULL && !m->is_closed; one = next_lost(m, one->id)) {
    reopening *r = one->reopening;
    parts p = {r->operation, one->id, 0, r->peer, r->type, r->options, r->parameters, strlen(r->parameters), r->flags};
    one->handled = one->is_lost = 0;
    r->is_unanswered = 1;
    int64_t sent = write_frame(m, &p);
    if (sent > 0) m->window -= sent;
  }
}

static void report_return(myelin *m) {
  for (const entry *one = m->entries; one != NULL; one = one->next)
    if (one->reopening != NULL && one->reopening->is_unanswered) return;
  m->is_returning = 0;
  report(m, MYELIN_BACK, "the agent is back", m->id);
}

int myelin_timeout(const myelin *m) {
  if (m->retry_ms == 0) return -1;
  int64_t left_ms = m->retry_ms - myelin_now_ms();
  return left_ms < 0 ? 0 : (int)left_ms;
}

/* Waits for input as `await` does. A program that reconnects never gets -1, and may get 0 early. */
static int pump(myelin *m, int timeout_ms) {
  if (m->hello == NULL) return await(m, POLLIN, timeout_ms);
  int count = 0, limit_ms = myelin_timeout(m);
  if (limit_ms >= 0 && (timeout_ms < 0 || timeout_ms > limit_ms)) timeout_ms = limit_ms;
  if (m->is_closed) poll(NULL, 0, timeout_ms);
  else count = await(m, POLLIN, timeout_ms);
  retry(m);
  if (m->is_returning) report_return(m);
  return count < 0 ? 0 : count;
}

int myelin_reach(myelin *m, int timeout_ms) {
  if (m->hello == NULL) return 0;
  int64_t end_ms = myelin_now_ms() + timeout_ms;
  /* The agent may have ended while the program did something else. Credits bound what can arrive. */
  while (pump(m, 0) > 0) {}
  while (m->is_away) {
    int64_t left_ms = end_ms - myelin_now_ms();
    if (timeout_ms >= 0 && left_ms <= 0)
      return fail(m, "NODE_DAEMON_ABSENT", "the agent has ended, so nothing was sent; start it with \"myelin up\"");
    pump(m, timeout_ms < 0 ? -1 : (int)left_ms);
  }
  return 0;
}

uint32_t myelin_connection(const myelin *m) { return m->connection; }

void myelin_pin(myelin *m, uint32_t connection) { m->pinned = connection; }

/* Lets a channel that has just been opened be restored. Returns its number, or -1 after closing it. */
static int64_t remember(myelin *m, const parts *p) {
  const char *texts[4] = {p->peer, p->type, p->options, p->payload};
  entry *one = find(m, p->id);
  size_t size = 0;
  if (m->hello == NULL || one == NULL) return p->id;
  if (one->is_counted && one->code[0] != 0 && !myelin_is_interruption(m, one->code)) return p->id;
  for (int i = 0; i < 4; i++) size += strlen(texts[i] = texts[i] == NULL ? "" : texts[i]) + 1;
  reopening *r = calloc(1, sizeof *r + size);
  if (r == NULL) return myelin_close(m, p->id), fail(m, "DOOR_CLOSED", "no memory for a channel");
  const char **copies[4] = {&r->peer, &r->type, &r->options, &r->parameters};
  char *at = r->texts;
  for (int i = 0; i < 4; at += strlen(texts[i++]) + 1) *copies[i] = strcpy(at, texts[i]);
  r->operation = p->operation;
  r->flags = p->flags;
  one->reopening = r;
  /* It may have ended right behind its answer. */
  if (one->is_ended) {
    if (one->values != NO_VALUES) drop_frames(one);
    one->is_ended = one->code[0] = 0;
    one->is_lost = 1;
    if (m->retry_ms == 0 && !m->is_away) m->retry_ms = myelin_now_ms() + RESTORE_MS;
  }
  return p->id;
}

int myelin_stop_restoring(myelin *m, uint32_t channel) {
  entry *one = find(m, channel);
  if (one == NULL || one->reopening == NULL) return 0;
  /* The agent would miss the end of a channel that it is still opening. */
  while (one->reopening->is_unanswered && await(m, POLLIN, -1) >= 0) {}
  free(one->reopening);
  one->reopening = NULL;
  one->is_ended |= one->is_lost;
  return one->is_lost;
}

/* Operations */

/* Gives the operation its number when the window has room. Returns -1 if it must not be sent. */
static int number_operation(myelin *m, parts *p, entry *opened) {
  uint32_t pinned = m->pinned;
  m->pinned = 0;
  for (;; step(m)) {
    int reached = myelin_reach(m, pinned == 0 ? RETURN_MS : 0);
    if (pinned != 0 && pinned != m->connection) return fail(m, "DOOR_CLOSED", "the agent has gone");
    if (reached < 0) return -1;
    if (m->is_closed || m->window > 0) break;
  }
  p->id = next_number(m);
  if (opened != NULL) opened->id = p->id;
  return 0;
}

static int64_t send_operation(myelin *m, const parts *p) {
  int64_t sent = m->is_closed ? fail_closed(m) : write_frame(m, p);
  if (sent > 0 && p->operation != HELLO) m->window -= sent;
  return sent;
}

/* Sends an operation and waits for the answer, which the caller frees. Returns its number or -1. */
static int64_t operate(myelin *m, parts *p, entry *opened, frame **answer) {
  if (number_operation(m, p, opened) < 0) {
    if (opened != NULL) drop(m, opened);
    return -1;
  }
  uint32_t connection = m->connection;
  waiting wait = {m->waits, p->id, NULL};
  m->waits = &wait;
  int64_t sent = send_operation(m, p);
  while (sent > 0 && wait.answer == NULL && !m->is_closed && m->connection == connection) step(m);
  m->waits = wait.next;
  frame *f = wait.answer;
  int64_t result = wait.id;
  if (f == NULL) result = sent < 0 ? -1 : m->is_closed ? fail_closed(m) : fail(m, "DOOR_CLOSED", "the agent has gone");
  else if (f->message.operation == FAIL) {
    read_fault(f, m->code, sizeof m->code, m->reason, sizeof m->reason);
    result = -1;
  } else succeed(m);
  if (result < 0 && opened != NULL) drop(m, opened);
  if (result >= 0 && answer != NULL) *answer = f;
  else free(f);
  return result;
}

int myelin_operate(myelin *m, int operation, const char *peer, const char *type, const char *options,
                   const void *payload, size_t size, myelin_message *answer) {
  parts p = {operation, 0, 0, peer, type, options, payload, size, 0};
  frame *f = NULL;
  if (operate(m, &p, NULL, &f) < 0) return -1;
  if (answer != NULL) *answer = f->message;
  else free(f);
  return 0;
}

void myelin_free(myelin_message *answer) {
  free(answer->memory);
  answer->memory = NULL;
}

static int64_t open_channel(myelin *m, parts p, myelin_callback callback, void *context) {
  int operation = p.operation;
  int is_counted = operation == READ || operation == MYELIN_INBOX;
  const char *pair = is_counted ? "\"credit\":1" : operation == MYELIN_LISTEN ? "\"isCancellable\":true" : NULL;
  char *all = NULL;
  if (pair != NULL && (p.options = all = with_pair(m, pair, NULL, p.options)) == NULL) return -1;
  entry *opened = add(m, UINT32_MAX);
  if (opened != NULL) {
    opened->callback = callback;
    opened->context = context;
    opened->is_counted = is_counted;
  }
  int64_t channel = opened == NULL ? fail(m, "DOOR_CLOSED", "no memory for a channel") : operate(m, &p, opened, NULL);
  if (channel > 0 && operation != MYELIN_STREAM) channel = remember(m, &p);
  free(all);
  return channel;
}

int64_t myelin_open(myelin *m, int operation, const char *peer, const char *type, const char *options,
                    myelin_callback callback, void *context) {
  parts p = {operation, 0, 0, peer, type, options, NULL, 0, 0};
  return open_channel(m, p, callback, context);
}

int64_t myelin_group_inbox(myelin *m, const char *group, const char *options, myelin_callback callback, void *context) {
  parts p = {READ, 0, 0, NULL, group, options, NULL, 0, GROUP_FLAG};
  return open_channel(m, p, callback, context);
}

int64_t myelin_topic_inbox(myelin *m, const char *topic, const char *options, myelin_callback callback, void *context) {
  parts p = {READ, 0, 0, NULL, topic, options, NULL, 0, TOPIC_FLAG};
  return open_channel(m, p, callback, context);
}

const char *myelin_ended(const myelin *m, uint32_t channel) {
  const entry *one = find(m, channel);
  if (one == NULL) return "DOOR_CLOSED";
  if (one->code[0] != 0) return one->code;
  return m->is_closed && m->hello == NULL ? m->end_code : NULL;
}

int64_t myelin_serve(myelin *m, const char *topic, const char *type) {
  char *options = with_pair(m, "\"serves\":", type, NULL);
  int64_t channel = options == NULL ? -1 : myelin_open(m, MYELIN_SUBSCRIBE, NULL, topic, options, decline, NULL);
  free(options);
  return channel;
}

int64_t myelin_set_callback(myelin *m, const char *type, myelin_callback callback, void *context) {
  return myelin_open(m, MYELIN_LISTEN, NULL, type, NULL, callback, context);
}

int myelin_send(myelin *m, const char *peer, const char *type, const void *payload, size_t size) {
  return myelin_operate(m, MYELIN_MESSAGE, peer, type, NULL, payload, size, NULL);
}

int myelin_mail(myelin *m, const char *peer, const char *type, const void *payload, size_t size,
                const char *receipt) {
  char options[64];
  snprintf(options, sizeof options, "{\"receipt\":\"%.20s\"}", receipt);
  return myelin_operate(m, MYELIN_MESSAGE, peer, type, options, payload, size, NULL);
}

int myelin_request(myelin *m, const char *peer, const char *type, const void *payload, size_t size,
                   int timeout_ms, myelin_message *answer) {
  char options[40] = "";
  if (timeout_ms > 0) snprintf(options, sizeof options, "{\"timeoutMs\":%d}", timeout_ms);
  return myelin_operate(m, MYELIN_REQUEST, peer, type, options, payload, size, answer);
}

int myelin_anycast(myelin *m, const char *topic, const char *type, const char *options, const void *payload,
                   size_t size, myelin_message *answer) {
  char *all = with_pair(m, "\"topic\":", topic, options);
  int result = all == NULL ? -1 : myelin_operate(m, MYELIN_REQUEST, NULL, type, all, payload, size, answer);
  free(all);
  return result;
}

int myelin_call(myelin *m, const char *method, const char *parameters, myelin_message *answer) {
  return myelin_operate(m, MYELIN_CALL, NULL, method, NULL, parameters, parameters == NULL ? 0 : strlen(parameters), answer);
}

int myelin_publish(myelin *m, const char *topic, const void *payload, size_t size) {
  return myelin_operate(m, MYELIN_PUBLISH, NULL, topic, NULL, payload, size, NULL);
}

int myelin_invite(myelin *m, char *token, size_t size) {
  myelin_message answer;
  if (myelin_call(m, "invite", NULL, &answer) < 0) return -1;
  int length = myelin_field(answer.payload, "token", token, size);
  myelin_free(&answer);
  return length < 0 ? fail(m, "DOOR_TOO_LARGE", "the token is longer than its target") : length;
}

int myelin_join(myelin *m, const char *token) {
  char *parameters = with_pair(m, "\"token\":", token, NULL);
  int result = parameters == NULL ? -1 : myelin_call(m, "join", parameters, NULL);
  free(parameters);
  return result;
}

/* Values */

static int64_t open_values(myelin *m, parts *p, values kind) {
  entry *opened = add(m, UINT32_MAX);
  if (opened == NULL) return fail(m, "DOOR_CLOSED", "no memory for a channel");
  opened->values = kind;
  opened->is_request = p->operation == MYELIN_REQUEST;
  if (kind == FOLLOWED) return operate(m, p, opened, NULL);
  if (number_operation(m, p, opened) == 0 && send_operation(m, p) > 0) return succeed(m), p->id;
  drop(m, opened);
  return -1;
}

int64_t myelin_ask(myelin *m, const char *peer, const char *type, const char *options, const void *payload,
                   size_t size) {
  parts p = {MYELIN_REQUEST, 0, 0, peer, type, options, payload, size, 0};
  return open_values(m, &p, ONE_ANSWER);
}

int64_t myelin_ask_stream(myelin *m, const char *peer, const char *type, const char *options, const void *payload,
                          size_t size) {
  char *all = with_pair(m, VALUES_CREDIT, NULL, options);
  parts p = {MYELIN_REQUEST, 0, 0, peer, type, all, payload, size, STREAMED_FLAG};
  int64_t number = all == NULL ? -1 : open_values(m, &p, STREAMED_ANSWER);
  free(all);
  return number;
}

int64_t myelin_begin_call(myelin *m, const char *method, const char *parameters) {
  parts p = {MYELIN_CALL, 0, 0, NULL, method, NULL, parameters, parameters == NULL ? 0 : strlen(parameters), 0};
  return open_values(m, &p, ONE_ANSWER);
}

int64_t myelin_follow(myelin *m, const char *method, const char *parameters) {
  parts p = {FOLLOW, 0, 0, NULL, method, "{" VALUES_CREDIT "}", parameters, parameters == NULL ? 0 : strlen(parameters), 0};
  m->follower = getpid();
  return open_values(m, &p, FOLLOWED);
}

int64_t myelin_follow_restored(myelin *m, const char *method, const char *parameters) {
  int64_t number = myelin_follow(m, method, parameters);
  parts p = {FOLLOW, (uint32_t)number, 0, NULL, method, "{" VALUES_CREDIT "}", parameters, 0, 0};
  return number < 0 ? -1 : remember(m, &p);
}

/* An end or error stays in the queue, for each further call. */
static int take_value(myelin *m, entry *one, myelin_message *value) {
  frame *f = one->first;
  if (f == NULL && one->is_lost) return fail(m, "DOOR_CLOSED", "the agent has gone");
  int operation = f == NULL ? CLOSE : f->message.operation;
  if (operation == FAIL) return read_fault(f, m->code, sizeof m->code, m->reason, sizeof m->reason), -1;
  if (operation == CLOSE || (operation == MYELIN_ANSWER && one->values != ONE_ANSWER)) return succeed(m), MYELIN_ENDED;
  shift(one);
  if (!one->is_ended) return_credit(m, one, f->cost);
  *value = f->message;
  return succeed(m), MYELIN_VALUE;
}

int myelin_next(myelin *m, uint32_t number, int timeout_ms, myelin_message *value) {
  int64_t end_ms = myelin_now_ms() + timeout_ms;
  for (int is_late = 0;;) {
    /* A callback may have closed it. */
    entry *one = find(m, number);
    if (one == NULL || one->values == NO_VALUES) return fail(m, "DOOR_CLOSED", "nothing is open under this number");
    if (one->first != NULL || one->is_ended) return take_value(m, one, value);
    if (is_late) return succeed(m), MYELIN_PENDING;
    int64_t left_ms = end_ms - myelin_now_ms();
    is_late = timeout_ms >= 0 && left_ms <= 0;
    if (!is_late && dispatch(m)) continue;
    if (pump(m, timeout_ms < 0 ? -1 : is_late ? 0 : (int)left_ms) < 0) return -1;
  }
}

/* Answers */

/* Sends the frame that ends a message or request. One that is too large leaves it open. */
static int conclude(myelin *m, const parts *p) {
  const question *asked = find_question(m, p->id);
  if (asked == NULL) return fail(m, "DOOR_ANSWERED", "the message with this number has been answered already");
  if (write_frame(m, p) < 0) {
    if (myelin_is_interruption(m, m->code)) drop_question(m, p->id);
    return -1;
  }
  entry *one = asked->owed == 0 ? NULL : find(m, asked->channel);
  if (one != NULL) return_credit(m, one, asked->owed);
  drop_question(m, p->id);
  return succeed(m);
}

int myelin_answer(myelin *m, uint32_t number, const void *payload, size_t size) {
  if (number == 0) return succeed(m);
  parts p = {MYELIN_ANSWER, number, 0, NULL, NULL, NULL, payload, size, 0};
  return conclude(m, &p);
}

static int refuse(myelin *m, uint32_t number, const char *code, const char *reason, const char *kind, const char *options) {
  if (number == 0) return succeed(m);
  char *fault = malloc(6 * strlen(reason) + 128);
  if (fault == NULL) return fail(m, "DOOR_CLOSED", "no memory for the reason");
  int length = sprintf(fault, "{\"code\":\"%s\",\"message\":", code);
  myelin_quote(fault + length, reason);
  sprintf(fault + strlen(fault), ",\"kind\":\"%s\"}", kind);
  parts p = {FAIL, number, 0, NULL, NULL, options, fault, strlen(fault), 0};
  int result = conclude(m, &p);
  free(fault);
  return result;
}

int myelin_refuse(myelin *m, uint32_t number, const char *reason) {
  return refuse(m, number, "FABRIC_HANDLER_REFUSED", reason, "fatal", NULL);
}

int myelin_fail(myelin *m, uint32_t number, const char *reason) {
  const question *asked = find_question(m, number);
  return refuse(m, number, "PROGRAM", reason, "recoverable", asked != NULL && asked->is_counted ? "{\"isFailed\":true}" : NULL);
}

int myelin_release(myelin *m, uint32_t number, int delay_ms) {
  char options[32];
  snprintf(options, sizeof options, "{\"delayMs\":%d}", delay_ms < 0 ? 0 : delay_ms > RELEASE_MS_MAX ? RELEASE_MS_MAX : delay_ms);
  return refuse(m, number, "PROGRAM", "the program has released the message", "recoverable", options);
}

/* The request with what has arrived for it by now, or NULL. */
static question *watch(myelin *m, uint32_t number) {
  question *asked = find_question(m, number);
  if (asked == NULL || !asked->is_request) return NULL;
  asked->is_watched = 1;
  /* Credits bound what can arrive. */
  while (asked->code[0] == 0 && await(m, POLLIN, 0) > 0) {}
  if (asked->code[0] == 0 && m->is_closed) strcpy(asked->code, m->end_code);
  return asked;
}

const char *myelin_cancelled(myelin *m, uint32_t number) {
  const question *asked = watch(m, number);
  return asked == NULL || asked->code[0] == 0 ? NULL : asked->code;
}

int64_t myelin_time_left(const myelin *m, uint32_t number) {
  const question *asked = find_question(m, number);
  if (asked == NULL || asked->deadline_ms < 0) return -1;
  int64_t left_ms = asked->deadline_ms - myelin_now_ms();
  return left_ms < 0 ? 0 : left_ms;
}

int myelin_has_room(myelin *m, uint32_t number) {
  const question *asked = watch(m, number);
  return asked == NULL || !asked->is_streamed || asked->code[0] != 0 || asked->room > 0;
}

/* Whether the caller still reads a stream. */
static int takes_parts(question *asked) {
  if (asked->code[0] == 0 && !asked->is_streamed) strcpy(asked->code, "FABRIC_ANSWER_STREAMED");
  return asked->code[0] == 0;
}

int myelin_answer_part(myelin *m, uint32_t number, const void *payload, size_t size) {
  question *asked = watch(m, number);
  if (asked == NULL) return m->is_closed ? fail_closed(m) : succeed(m);
  while (takes_parts(asked) && asked->room <= 0) {
    if (step(m) < 0) return -1;
    if ((asked = find_question(m, number)) == NULL) return fail(m, "DOOR_CLOSED", "a callback has ended the request");
  }
  if (!takes_parts(asked)) return fail(m, asked->code, "the caller takes no more parts");
  parts p = {PART, number, 0, NULL, NULL, NULL, payload, size, 0};
  int64_t sent = write_frame(m, &p);
  if (sent < 0) return strcpy(asked->code, m->code), -1;
  asked->room -= sent;
  return succeed(m);
}

int myelin_answer_end(myelin *m, uint32_t number) {
  question *asked = find_question(m, number);
  if (asked == NULL || !asked->is_request) return myelin_answer(m, number, NULL, 0);
  if (!asked->is_streamed) return refuse(m, number, "FABRIC_ANSWER_STREAMED", "the handler answers with a stream", "usage", NULL);
  /* Parts may have been dropped, so this is no clean end. */
  if (!takes_parts(asked)) return myelin_fail(m, number, "the answer is incomplete");
  parts p = {END, number, 0, NULL, NULL, NULL, NULL, 0, 0};
  return conclude(m, &p);
}

/* What is open */

void myelin_pause(myelin *m, uint32_t channel) {
  entry *one = find(m, channel);
  if (one != NULL) one->is_paused = 1;
}

void myelin_resume(myelin *m, uint32_t channel) {
  entry *one = find(m, channel);
  if (one != NULL) one->is_paused = 0;
}

int myelin_close(myelin *m, uint32_t channel) {
  entry *one = channel == 0 ? NULL : find(m, channel);
  if (one == NULL) return succeed(m);
  myelin_stop_restoring(m, channel);
  int is_over = one->is_ended && (one->is_written || one->code[0] != 0);
  int is_request = one->is_request;
  if (one->values != NO_VALUES) is_over = one->is_ended;
  is_over |= one->is_lost;
  /* Their senders wait for an answer, which the first entry gives. */
  while (one->callback != NULL && one->first != NULL) {
    frame *f = shift(one);
    f->next = NULL;
    if (!one->is_counted) keep(find(m, 0), f);
    else {
      /* After the close, it would count as an attempt. */
      myelin_release(m, f->message.number, 0);
      free(f);
    }
  }
  drop(m, one);
  parts p = {is_request ? CANCEL : CLOSE, channel, 0, NULL, NULL, NULL, NULL, 0, 0};
  return is_over || write_frame(m, &p) >= 0 ? succeed(m) : -1;
}

int64_t myelin_stream(myelin *m, const char *peer, const char *type) {
  return myelin_open(m, MYELIN_STREAM, peer, type, NULL, NULL, NULL);
}

static int fail_stream(myelin *m, const entry *one) {
  return fail(m, one == NULL ? "DOOR_CLOSED" : one->code, "the stream has ended");
}

int myelin_write(myelin *m, uint32_t stream, const void *bytes, size_t size) {
  const unsigned char *at = bytes;
  while (size > 0) {
    entry *one = find(m, stream);
    if (one == NULL || one->code[0] != 0) return fail_stream(m, one);
    if (one->room <= 0) {
      if (step(m) < 0) return -1;
      continue;
    }
    size_t count = size < CHUNK_BYTES ? size : CHUNK_BYTES;
    parts p = {DATA, stream, 0, NULL, NULL, NULL, at, count, 0};
    one->room -= (int64_t)(count + HEAD_BYTES);
    if (write_frame(m, &p) < 0) return -1;
    at += count;
    size -= count;
  }
  return succeed(m);
}

int myelin_end(myelin *m, uint32_t stream) {
  entry *one = find(m, stream);
  if (one == NULL || one->code[0] != 0) return fail_stream(m, one);
  if (one->is_written) return succeed(m);
  one->is_written = 1;
  parts p = {END, stream, 0, NULL, NULL, NULL, NULL, 0, 0};
  return write_frame(m, &p) < 0 ? -1 : succeed(m);
}

int64_t myelin_read(myelin *m, uint32_t stream, void *target, size_t size) {
  entry *one = find(m, stream);
  while (one != NULL && one->first == NULL && !one->is_ended) {
    if (step(m) < 0) return -1;
    one = find(m, stream);
  }
  if (one == NULL || (one->first == NULL && one->code[0] != 0)) return fail_stream(m, one);
  succeed(m);
  frame *f = one->first;
  if (f == NULL) return 0;
  size_t left = f->message.size - f->read, count = left < size ? left : size;
  memcpy(target, (const unsigned char *)f->message.payload + f->read, count);
  f->read += count;
  if (f->read == f->message.size) {
    shift(one);
    return_credit(m, one, f->cost);
    free(f);
  }
  return (int64_t)count;
}

/* Connections */

static int greet(myelin *m, const char *options) {
  parts p = {HELLO, 0, 0, NULL, NULL, options == NULL ? "{\"version\":1}" : options, NULL, 0, 0};
  frame *answer;
  prepare_socket(m->fd);
  if (operate(m, &p, NULL, &answer) < 0) return -1;
  int result = read_greeting(m, answer);
  free(answer);
  return result;
}

static myelin *create(void) {
  myelin *m = calloc(1, sizeof *m);
  if (m == NULL) return NULL;
  m->fd = -1;
  m->next_id = m->connection = 1;
  m->window = 1;
  entry *rest = add(m, 0);
  if (rest == NULL) {
    free(m);
    return NULL;
  }
  rest->callback = decline;
  return m;
}

myelin *myelin_connect(const char *path, const char *options) {
  struct sockaddr_un address = {0};
  address.sun_family = AF_UNIX;
  myelin *m = create();
  if (m == NULL) return NULL;
  if (strlen(path) >= sizeof address.sun_path) {
    end(m, "DOOR_CLOSED", "the path of the socket is too long");
    return m;
  }
  strcpy(address.sun_path, path);
  m->fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (m->fd < 0 || connect(m->fd, (struct sockaddr *)&address, sizeof address) < 0)
    end(m, "DOOR_CLOSED", strerror(errno));
  else greet(m, options);
  m->address = address;
  return m;
}

myelin *myelin_connect_reconnecting(const char *path, const char *options, myelin_report reported, void *context) {
  myelin *m = myelin_connect(path, options);
  if (m == NULL || m->is_closed || m->code[0] != 0) return m;
  m->report = reported;
  m->report_context = context;
  m->hello = strdup(options == NULL ? "{\"version\":1}" : options);
  if (m->hello == NULL) end(m, "DOOR_CLOSED", "no memory for the options");
  return m;
}

myelin *myelin_adopt(int fd, void (*closed)(void *context), void *context) {
  int reason = errno;
  myelin *m = create();
  if (m == NULL) {
    if (fd >= 0) close(fd);
    if (closed != NULL) closed(context);
    return NULL;
  }
  m->fd = fd;
  m->closed = closed;
  m->closed_context = context;
  if (fd < 0) end(m, "DOOR_CLOSED", strerror(reason));
  else greet(m, NULL);
  return m;
}

/* The words of the command, with those of the caller behind them. Free the first word, then the list. */
static char **words_of(const char *const *flags) {
  static const char *const none[] = {NULL};
  const char *command = getenv("MYELIN_COMMAND");
  size_t count = 2, filled = 0;
  if (command != NULL) command += strspn(command, " ");
  if (command == NULL || *command == 0) command = "myelin";
  if (flags == NULL) flags = none;
  for (const char *at = command; *at != 0; at++) count += *at == ' ';
  for (const char *const *at = flags; *at != NULL; at++) count++;
  char **words = calloc(count + 1, sizeof *words), *line = malloc(strlen(command) + 1), *rest = NULL;
  if (words == NULL || line == NULL) {
    free(words);
    free(line);
    return NULL;
  }
  strcpy(line, command);
  /* The first word begins where the memory does. */
  for (char *word = strtok_r(line, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
    words[filled++] = word;
  words[filled++] = "door";
  while (*flags != NULL) words[filled++] = (char *)*flags++;
  return words;
}

myelin *myelin_create(const char *const *flags) {
  int pair[2];
  myelin *m = create();
  char **words = m == NULL ? NULL : words_of(flags);
  if (words == NULL) {
    if (m != NULL) end(m, "DOOR_CLOSED", "no memory for the command");
    return m;
  }
  if (socketpair(AF_UNIX, SOCK_STREAM, 0, pair) < 0) {
    end(m, "DOOR_CLOSED", strerror(errno));
  } else if ((m->child = fork()) == 0) {
    /* Only functions that are safe here: other threads may have held locks. */
    close(pair[0]);
    if (dup2(pair[1], 0) == 0 && dup2(pair[1], 1) == 1) {
      if (pair[1] > 1) close(pair[1]);
      execvp(words[0], words);
    }
    static const char problem[] = "myelin: the command is not on the PATH, nor in MYELIN_COMMAND\n";
    if (write(2, problem, sizeof problem - 1) < 0) _exit(126);
    _exit(127);
  } else {
    close(pair[1]);
    m->fd = pair[0];
    if (m->child < 0) end(m, "DOOR_CLOSED", strerror(errno));
    else if (greet(m, NULL) < 0 && m->is_closed)
      fail(m, "DOOR_CLOSED", strcpy(m->end_reason, "the agent did not start; its output says why"));
  }
  free(words[0]);
  free(words);
  return m;
}

/* Waits until the agent that this program has started is gone. It ends because its connection has. */
static void await_exit(pid_t child) {
  struct timespec pause = {0, 10 * 1000000};
  for (int waited = 0; waited < EXIT_MS_MAX; waited += 10) {
    if (waitpid(child, NULL, WNOHANG) != 0) return;
    nanosleep(&pause, NULL);
  }
  kill(child, SIGKILL);
  waitpid(child, NULL, 0);
}

/* The agent takes a worker that ends with its connection for lost. This does not wait for an agent that is not reading. */
static void close_followed(myelin *m) {
  unsigned char head[HEAD_BYTES] = {0};
  put32(head, HEAD_BYTES - 4);
  head[4] = CLOSE;
  for (entry *one = m->entries; one != NULL && !m->is_closed; one = one->next) {
    if (one->values != FOLLOWED || one->is_ended || one->is_lost) continue;
    put32(head + 8, one->id);
    if (send(m->fd, head, HEAD_BYTES, MSG_NOSIGNAL) != HEAD_BYTES) return;
  }
}

void myelin_destroy(myelin *m) {
  if (m == NULL) return;
  /* A forked process gives up only its copy of the connection. */
  if (m->follower == getpid()) close_followed(m);
  /* A child of the program may have a copy of the socket, which would keep the agent waiting. */
  if (m->closed != NULL) shutdown(m->fd, SHUT_RDWR);
  if (m->fd >= 0) close(m->fd);
  if (m->closed != NULL) m->closed(m->closed_context);
  if (m->child > 0) await_exit(m->child);
  while (m->entries != NULL) drop(m, m->entries);
  while (m->questions != NULL) drop_question(m, m->questions->number);
  free(m->partial);
  free(m->hello);
  free(m);
}

const char *myelin_id(const myelin *m) { return m->id; }
const char *myelin_code(const myelin *m) { return m->code[0] == 0 ? NULL : m->code; }
const char *myelin_reason(const myelin *m) { return m->reason; }
int myelin_fd(const myelin *m) { return m->hello != NULL && m->is_closed ? -1 : m->fd; }
