/* The commands of readers, and their callback. */
#include "driver.h"

#include <stdio.h>
#include <string.h>

static int has_released;
static uint32_t last_reader;

static void take(myelin *m, const myelin_message *message, void *context) {
  char origin[128] = "id", id[128], cursor[32], attempts[32], gap[128], reason[32], count[32], line[400];
  const char *payload = message->payload;
  (void)context;
  if (myelin_field(message->options, "id", id, sizeof id) < 0) myelin_field(message->options, "topic", origin, sizeof origin);
  myelin_field(message->options, "cursor", cursor, sizeof cursor);
  myelin_field(message->options, "attempts", attempts, sizeof attempts);
  int length = sprintf(line, "%.200s cursor=%s attempts=%s", payload, cursor, attempts);
  if (myelin_field(message->options, "gap", gap, sizeof gap) > 0 && myelin_field(gap, "reason", reason, sizeof reason) > 0 &&
      myelin_field(gap, "count", count, sizeof count) > 0)
    sprintf(line + length, " %s=%s", reason, count);
  note(origin, line, strlen(line));
  if (strcmp(payload, "refuse") == 0) myelin_refuse(m, message->number, "not today");
  else if (strcmp(payload, "break") == 0 || strcmp(payload, "panic") == 0) myelin_fail(m, message->number, "it broke");
  else if (strcmp(payload, "later") == 0 && !has_released++) myelin_release(m, message->number, 3000);
  else if (strcmp(payload, "hold") == 0) hold(message);
  else myelin_answer(m, message->number, NULL, 0);
}

int open_reader(const char *kind, const char *source, const char *options) {
  char all[512];
  int64_t channel;
  has_released = 0;
  snprintf(all, sizeof all, "{\"types\":[\"%s\"],%s", source, options + 1);
  if (strcmp(kind, "group") == 0) channel = myelin_group_inbox(agent, source, options, take, NULL);
  else if (strcmp(kind, "topic") == 0) channel = myelin_topic_inbox(agent, source, options, take, NULL);
  else channel = myelin_open(agent, MYELIN_INBOX, NULL, NULL, all, take, NULL);
  last_reader = (uint32_t)channel;
  return keep_channel(source, channel);
}

int await_reader_end(void) {
  while (myelin_ended(agent, last_reader) == NULL) myelin_poll(agent, -1);
  return myelin_set_error(agent, myelin_ended(agent, last_reader), "the reader has ended");
}
