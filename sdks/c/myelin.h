/* Agents for programs in C, C++ and languages that can call C.
 *
 * The work is done by an agent in another process, the command `myelin`. This file and myelin.c talk to it.
 * They need C23 and POSIX, and no other library. With myelin_embed, the agent runs inside the program instead.
 *
 * Functions that return an int return 0 or more, or -1; myelin_code and myelin_reason then tell why. A
 * connection belongs to one thread at a time; several threads use a connection each. Texts are UTF-8. */
#ifndef MYELIN_H
#define MYELIN_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Operations of the protocol, which spec/sdk-protocol.md specifies. */
enum {
  MYELIN_ANSWER = 2,
  MYELIN_MESSAGE = 6,
  MYELIN_REQUEST = 7,
  MYELIN_LISTEN = 8,
  MYELIN_ACCEPT = 9,
  MYELIN_SUBSCRIBE = 10,
  MYELIN_INBOX = 11,
  MYELIN_HEAR = 12,
  MYELIN_PUBLISH = 13,
  MYELIN_STREAM = 14,
  MYELIN_CALL = 17
};

/* What myelin_next returns, apart from -1. */
enum { MYELIN_ENDED = 0, MYELIN_VALUE = 1, MYELIN_PENDING = 2 };

/* A connection with an agent. */
typedef struct myelin myelin;

/* A message or an answer. All texts end with a zero byte, and one follows the payload. */
typedef struct myelin_message {
  int operation;       /* MYELIN_MESSAGE, MYELIN_REQUEST, MYELIN_STREAM or MYELIN_ANSWER */
  uint32_t channel;    /* on which it has arrived */
  uint32_t number;     /* Unless it is 0, answer it, now or later. Of a stream, this is the stream. */
  const char *peer;    /* agent id of the sender */
  const char *type;    /* message type, or topic */
  const char *options; /* JSON with details of a request or of what an inbox reads, or empty */
  const void *payload;
  size_t size;
  void *memory; /* what myelin_free frees */
} myelin_message;

/* The message is there until the function returns. It may call everything but myelin_destroy. */
typedef void (*myelin_callback)(myelin *agent, const myelin_message *message, void *context);

/* Starts an agent for this program, which ends with it. The flags are those of `myelin door`, such as
 * "--home", "./alice", NULL. The variable MYELIN_COMMAND may name another command than `myelin`.
 * Returns NULL only without memory: if myelin_code is not NULL, there is no agent. Destroy it either way. */
myelin *myelin_create(const char *const *flags);

/* Connects with a running agent at its Unix socket, such as "./alice/door.sock". The options of `hello`
 * can limit the program; NULL is {"version":1}. Returns the same as myelin_create. */
myelin *myelin_connect(const char *path, const char *options);

/* What happens to a connection of myelin_connect_reconnecting. */
enum { MYELIN_LOST = 1, MYELIN_BACK = 2, MYELIN_REFUSED = 3 };

/* Gets such an event with a line for a log. It must not call the functions of this file. */
typedef void (*myelin_report)(int event, const char *line, void *context);

/* Like myelin_connect for a program that outlives restarts of its agent. Whenever the connection ends, the functions
 * that wait, such as myelin_poll, connect with the same socket again and restore channels and workers under their
 * numbers. What the agent refuses is reported and tried again. Without `report`, the lines go to the standard error.
 * A call in flight fails, and is never sent again. A new call waits 10 s for the agent, and then fails with
 * NODE_DAEMON_ABSENT. The result and the parts of a job resume. */
myelin *myelin_connect_reconnecting(const char *path, const char *options, myelin_report report, void *context);

/* What an embedded agent takes from its app. Each member may be NULL, and POSIX does it then. The functions
 * are called in the agent's thread until myelin_destroy returns, and must not call the functions of this file. */
typedef struct myelin_host {
  void *context;
  /* Fills the target with secure random bytes. Returns 0, or -1. */
  int (*random)(void *context, void *target, size_t size);
  /* Returns a stream socket that is connected or connecting, which the agent closes, or -1 with errno. */
  int (*dial)(void *context, const char *host, int port);
  /* An Ed25519 key that the app keeps: 32 bytes, and a function that returns 0, or -1. Without the two, the
   * agent creates a key and keeps it in its home. */
  const uint8_t *public_key;
  int (*sign)(void *context, const void *message, size_t size, uint8_t signature[64]);
  /* Gets each warning and error as one line. Without it, they are dropped. */
  void (*log)(void *context, const char *line);
} myelin_host;

/* Starts an agent inside this program, in a thread of its own. It is experimental, and needs libmyelin_embed.a.
 * The home is a folder for its keys and mail, which one agent can have open at a time; with NULL, nothing is
 * stored. The host and the name may be NULL. It joins others and cannot be called first, so myelin_invite fails.
 * Returns the same as myelin_create. */
myelin *myelin_embed(const myelin_host *host, const char *home, const char *name);

/* Ends the connection, and an agent that myelin_create or myelin_embed has started. */
void myelin_destroy(myelin *agent);

/* The agent id, by which peers know the agent. */
const char *myelin_id(const myelin *agent);

/* The code of the last error, such as "FABRIC_UNREACHABLE", or NULL if the last call succeeded.
 * DOOR_CLOSED: there is no agent. DOOR_PROTOCOL: the other side does not speak the protocol.
 * DOOR_TOO_LARGE: the message does not fit into a frame. docs/reference/errors.md has the others. */
const char *myelin_code(const myelin *agent);
const char *myelin_reason(const myelin *agent);

/* Sends a message to a peer, by its agent id or name. It may be lost. */
int myelin_send(myelin *agent, const char *peer, const char *type, const void *payload, size_t size);

/* Sends a message that waits on disk until the peer has it. The receipt says how far it has to come
 * before the function returns: none, sent, stored, delivered or read. */
int myelin_mail(myelin *agent, const char *peer, const char *type, const void *payload, size_t size,
                const char *receipt);

/* Asks a peer. Free the answer with myelin_free. With a timeout of 0, the agent's own applies. */
int myelin_request(myelin *agent, const char *peer, const char *type, const void *payload, size_t size,
                   int timeout_ms, myelin_message *answer);

/* Asks one other agent that serves the topic. The options are JSON or NULL: those of a request, and
 * balance, key and isRepeatable. Free the answer with myelin_free. */
int myelin_anycast(myelin *agent, const char *topic, const char *type, const char *options, const void *payload,
                   size_t size, myelin_message *answer);

/* Asks a peer without waiting, and returns a number for myelin_next, which gives the answer as its only value.
 * End it with myelin_close in any case: that cancels a handler that still runs. The options are JSON or NULL. */
int64_t myelin_ask(myelin *agent, const char *peer, const char *type, const char *options, const void *payload,
                   size_t size);

/* The same for a peer that answers with any number of values. It runs only a little ahead of the reader. */
int64_t myelin_ask_stream(myelin *agent, const char *peer, const char *type, const char *options,
                          const void *payload, size_t size);

/* Calls a method of the agent, such as "status" or "vault-get". Parameters, which may be NULL, and the payload of
 * the answer are JSON. Free the answer with myelin_free, unless it is NULL. */
int myelin_call(myelin *agent, const char *method, const char *parameters, myelin_message *answer);

/* The same without waiting. It returns a number for myelin_next; end it with myelin_close. */
int64_t myelin_begin_call(myelin *agent, const char *method, const char *parameters);

/* Calls a method that streams, such as "vault-changes" or "cluster-lock". When that has begun, it returns a
 * number for myelin_next. End it with myelin_close. */
int64_t myelin_follow(myelin *agent, const char *method, const char *parameters);

/* Takes the next value. A timeout of 0 neither waits nor runs callbacks, and -1 has no limit. Returns
 * MYELIN_VALUE (free it with myelin_free), MYELIN_ENDED after the last one, MYELIN_PENDING if the time is over,
 * or -1. */
int myelin_next(myelin *agent, uint32_t number, int timeout_ms, myelin_message *value);

/* Sends to all peers that have subscribed to the topic. */
int myelin_publish(myelin *agent, const char *topic, const void *payload, size_t size);

/* Writes a token with which one other agent can join this one. 4096 bytes are enough. */
int myelin_invite(myelin *agent, char *token, size_t size);
int myelin_join(myelin *agent, const char *token);

/* Any operation, with all its options. The answer may be NULL. */
int myelin_operate(myelin *agent, int operation, const char *peer, const char *type, const char *options,
                   const void *payload, size_t size, myelin_message *answer);
void myelin_free(myelin_message *answer);

/* Copies a text, a number or an object from a JSON object. Returns its length, or -1 if it is not there or too long. */
int myelin_field(const char *json, const char *name, char *target, size_t size);

/* Writes a text as JSON, with its quotes. The target has room for six times its length and three bytes. */
void myelin_quote(char *target, const char *text);

/* Calls the function for each message and request of the type. Returns the channel. */
int64_t myelin_set_callback(myelin *agent, const char *type, myelin_callback callback, void *context);

/* The same for MYELIN_SUBSCRIBE (type is the topic), MYELIN_INBOX, MYELIN_HEAR (peer is the group),
 * MYELIN_ACCEPT (streams), and MYELIN_LISTEN with options. */
int64_t myelin_open(myelin *agent, int operation, const char *peer, const char *type, const char *options,
                    myelin_callback callback, void *context);

/* Calls the function for the messages of a group, one at a time: the next comes when you have ended this one with
 * myelin_answer, myelin_release, myelin_refuse or myelin_fail. After myelin_fail it comes again, and after
 * attemptsMax attempts it is a dead letter. The options are JSON or NULL: attemptsMax and deadLetters. Returns the
 * channel. MYELIN_INBOX with the option attemptsMax works in the same way. */
int64_t myelin_group_inbox(myelin *agent, const char *group, const char *options, myelin_callback callback,
                           void *context);

/* The same for a retained topic. Its further options are from, name and after. */
int64_t myelin_topic_inbox(myelin *agent, const char *topic, const char *options, myelin_callback callback,
                           void *context);

/* Why no more messages come on the channel of such an inbox, such as "TOPIC_UNKNOWN", or NULL while it is open. */
const char *myelin_ended(const myelin *agent, uint32_t channel);

/* Joins the pool that myelin_anycast calls under the topic, for a type that has a callback. The agent has to be in
 * a mesh. Returns a channel; close it before that of the callback. */
int64_t myelin_serve(myelin *agent, const char *topic, const char *type);

/* Why the request with this number is not wanted any more, such as "SESSION_REQUEST_CANCELLED" if its caller has
 * cancelled or died, or NULL. Ask often during long work; it neither waits nor runs callbacks. A cancelled request
 * still needs its answer or myelin_fail, and the text is there until then. */
const char *myelin_cancelled(myelin *agent, uint32_t number);

/* The milliseconds until the deadline of that request, at which it is cancelled, or -1 if it has none. */
int64_t myelin_time_left(const myelin *agent, uint32_t number);

/* Sends one value of a streamed answer. It waits while the caller does not read, and fails once the request is
 * cancelled. Values for a message that is no request are dropped. */
int myelin_answer_part(myelin *agent, uint32_t number, const void *payload, size_t size);

/* Whether myelin_answer_part would return without waiting. */
int myelin_has_room(myelin *agent, uint32_t number);

/* Ends a streamed answer, also after a part has failed; the caller then gets an error. myelin_refuse and
 * myelin_fail end it too. */
int myelin_answer_end(myelin *agent, uint32_t number);

/* Answers the message with this number. Mail is done then. A message without a number needs no answer,
 * and these three functions do nothing for it. A second call for one number fails with DOOR_ANSWERED. */
int myelin_answer(myelin *agent, uint32_t number, const void *payload, size_t size);

/* Refuses it for a reason that the sender reads. Mail becomes a dead letter. */
int myelin_refuse(myelin *agent, uint32_t number, const char *reason);

/* Says that it could not be handled. The sender does not read why. Mail comes again. */
int myelin_fail(myelin *agent, uint32_t number, const char *reason);

/* Lets a message of an inbox come again after the delay, which is at most a day. It does not count as an attempt. */
int myelin_release(myelin *agent, uint32_t number, int delay_ms);

/* Keeps messages of the channel back. If many wait, their senders wait, too. */
void myelin_pause(myelin *agent, uint32_t channel);
void myelin_resume(myelin *agent, uint32_t channel);

/* Ends a channel or stream, or what myelin_next reads. */
int myelin_close(myelin *agent, uint32_t channel);

/* Calls the callbacks for what has arrived, or waits for that. A timeout of 0 does not wait, and -1 has
 * no limit. Returns the number of messages. Callbacks also run while other functions wait. News for myelin_next,
 * and for a request whose cancellation or room you have asked about, counts as a message. */
int myelin_poll(myelin *agent, int timeout_ms);

/* Becomes readable when something arrives. Before you wait for it, call myelin_poll with 0. After
 * myelin_connect_reconnecting, ask for it before each wait: it changes, and is -1 while the agent is away. */
int myelin_fd(const myelin *agent);

/* How many milliseconds you may wait for myelin_fd before you call myelin_poll, which then reconnects. -1 has no limit. */
int myelin_timeout(const myelin *agent);

/* Opens a stream to a peer, and returns its number. */
int64_t myelin_stream(myelin *agent, const char *peer, const char *type);

/* Writes everything, and waits while the peer does not read. */
int myelin_write(myelin *agent, uint32_t stream, const void *bytes, size_t size);

/* Tells the peer that no more bytes come. */
int myelin_end(myelin *agent, uint32_t stream);

/* Waits for bytes, and returns how many it has read: 0 at the end. */
int64_t myelin_read(myelin *agent, uint32_t stream, void *target, size_t size);

/* For myelin_jobs.c: sets the last error and returns -1, and tells a steady time in milliseconds. */
int myelin_set_error(myelin *agent, const char *code, const char *reason);
int64_t myelin_now_ms(void);

/* For myelin_jobs.c, about a connection that reconnects. */
/* Whether the code says that its agent is away or shutting down. */
int myelin_is_interruption(const myelin *agent, const char *code);
/* Waits for the agent. Fails with NODE_DAEMON_ABSENT. */
int myelin_reach(myelin *agent, int timeout_ms);
/* A number that changes when the connection ends. myelin_pin lets the next operation fail if it has. */
uint32_t myelin_connection(const myelin *agent);
void myelin_pin(myelin *agent, uint32_t connection);
/* Follows a method again on each connection, until the second function, which returns 1 if it is not open now. */
int64_t myelin_follow_restored(myelin *agent, const char *method, const char *parameters);
int myelin_stop_restoring(myelin *agent, uint32_t channel);

/* For myelin_embed: greets the agent at a socket, or fails with errno if that is -1. The function is called
 * when the socket has been closed. */
myelin *myelin_adopt(int fd, void (*closed)(void *context), void *context);

#ifdef __cplusplus
}
#endif
#endif
