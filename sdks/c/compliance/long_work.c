/* The commands that cancel, stream and run jobs. Nothing here waits for a cancellation: `tend` looks for it. */
#include "driver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WAITING_MAX = 8 };

static uint32_t asked, values, waiting_request;
static myelin_job *job;
static myelin_worker *worker;
static myelin_run *waiting_runs[WAITING_MAX];
static char queue[128];

static void note_text(const char *type, const char *said) { note(type, said, strlen(said)); }

static int tell(const char *said) {
  if (said != NULL) result = describe("", said, strlen(said));
  return said == NULL ? -1 : 0;
}

void await_cancellation(uint32_t number) { waiting_request = number; }

/* Answers with the words of a message. */
static void produce(myelin *m, const myelin_message *message, void *context) {
  char word[64];
  int length, outcome = 0;
  (void)context;
  for (const char *at = message->payload; outcome == 0 && sscanf(at, "%63s%n", word, &length) == 1; at += length) {
    if (strcmp(word, "refuse") == 0 || strcmp(word, "break") == 0) {
      (*word == 'r' ? myelin_refuse : myelin_fail)(m, message->number, "not today");
      return;
    }
    int is_flood = strcmp(word, "flood") == 0;
    text part = read_text(is_flood ? "*10000" : word);
    do outcome = myelin_answer_part(m, message->number, part.bytes, part.size);
    while (is_flood && outcome == 0);
    if (is_flood) note_text("cancelled", myelin_cancelled(m, message->number));
    free(part.bytes);
  }
  myelin_answer_end(m, message->number);
}

/* Takes the steps of a job, from its checkpoint on. */
static int work(myelin_run *run) {
  char step[256];
  size_t size;
  int start = run->checkpoint == NULL ? 0 : atoi(run->checkpoint), at = 0;
  for (const char *rest = run->input, *item; (item = myelin_item(&rest, &size)) != NULL;) {
    if (at++ < start) continue;
    snprintf(step, sizeof step, "%.*s", (int)size, item);
    int stumbles = strcmp(step, "\"stumble\"") == 0;
    if (strcmp(step, "\"refuse\"") == 0) return myelin_run_refuse(run, "not today");
    if (strcmp(step, "\"break\"") == 0 || (stumbles && run->attempt == 1)) return myelin_run_fail(run, "it broke");
    if (strcmp(step, "\"wait\"") == 0) {
      myelin_run **place = waiting_runs;
      while (*place != NULL) place++;
      *place = run;
      return note_text(queue, "wait"), 0;
    }
    if (strcmp(step, "\"save\"") == 0) {
      sprintf(step, "%d", at);
      myelin_save(run, step);
    } else if (!stumbles) myelin_yield(run, step);
  }
  sprintf(step, "[%d,%d]", run->attempt, start);
  return myelin_finish(run, step);
}

void tend(void) {
  const char *code = myelin_cancelled(agent, waiting_request);
  if (code != NULL) {
    note_text("cancelled", code);
    myelin_fail(agent, waiting_request, "cancelled");
  }
  for (myelin_run *run; worker != NULL && myelin_take(worker, 0, &run) == MYELIN_VALUE;) work(run);
  for (int i = 0; i < WAITING_MAX; i++) {
    if (waiting_runs[i] == NULL || (code = myelin_aborted(waiting_runs[i])) == NULL) continue;
    note_text("cancelled", code);
    myelin_run_fail(waiting_runs[i], "cancelled");
    waiting_runs[i] = NULL;
  }
}

int leave_queue(const char *name) {
  if (strcmp(name, queue) != 0) return 0;
  myelin_worker_close(worker);
  worker = NULL;
  return 0;
}

void end_long_work(void) {
  leave_queue(queue);
  if (agent != NULL) tend();
  myelin_job_free(job);
  job = NULL;
  asked = values = waiting_request = 0;
}

static void rewound(size_t index, void *context) {
  char digits[24];
  (void)context;
  sprintf(digits, "%lu", (unsigned long)index);
  note_text("rewind", digits);
}

static int keep_number(uint32_t *target, int64_t number) {
  *target = number < 0 ? 0 : (uint32_t)number;
  return number < 0 ? -1 : 0;
}

static int tell_message(myelin_message *message) {
  result = describe(message->type, message->payload, message->size);
  myelin_free(message);
  return 0;
}

static int next_part(void) {
  myelin_message value;
  const char *part;
  int outcome = values != 0 ? myelin_next(agent, values, -1, &value) : myelin_job_next(job, -1, &part);
  if (outcome != MYELIN_VALUE) return tell(outcome == MYELIN_ENDED ? "end" : NULL);
  return values != 0 ? tell_message(&value) : tell(part);
}

/* Tells one or two fields of the status of the job. */
static int tell_status(const char *first, const char *second) {
  char fields[256] = "";
  const char *status = myelin_job_status(job);
  if (status == NULL) return -1;
  myelin_field(status, first, fields, 128);
  if (second != NULL) myelin_field(status, second, strchr(strcat(fields, " "), 0), 64);
  return tell(fields);
}

static int run_job(const char *name, char **w, text payload) {
  if (strcmp(name, "submit") == 0 || strcmp(name, "job") == 0) {
    myelin_job_free(job);
    job = *name == 's' ? myelin_submit(agent, w[0], payload.bytes, w[1]) : myelin_find_job(agent, w[0], w[1]);
    return job == NULL ? -1 : *name == 's' ? tell(myelin_job_id(job)) : tell_status("queue", NULL);
  }
  if (strcmp(name, "job-parts") == 0) {
    myelin_job_on_rewind(job, strcmp(w[0], "rewinding") == 0 ? rewound : NULL, NULL);
    return keep_number(&values, 0);
  }
  if (strcmp(name, "job-result") == 0) return tell(myelin_job_result(job, 20000));
  if (strcmp(name, "job-status") == 0) return tell_status("state", "attempt");
  if (strcmp(name, "job-cancel") == 0) {
    int is_cancelled = myelin_job_cancel(job);
    return tell(is_cancelled < 0 ? NULL : is_cancelled ? "true" : "false");
  }
  if (strcmp(name, "drain") == 0) return myelin_drain(worker, atoi(w[0]));
  if (strcmp(name, "work") != 0) return -1;
  snprintf(queue, sizeof queue, "%s", w[0]);
  return (worker = myelin_work(agent, w[0], w[1])) == NULL ? -1 : 0;
}

int run_long_work(const char *name, char **w, text payload) {
  myelin_message answer;
  if (strcmp(name, "ask") == 0) return keep_number(&asked, myelin_ask(agent, w[0], w[1], NULL, payload.bytes, payload.size));
  if (strcmp(name, "cancel") == 0)
    return myelin_next(agent, asked, 0, &answer) == MYELIN_PENDING ? myelin_close(agent, asked) : tell("answered");
  if (strcmp(name, "ask-stream") == 0)
    return keep_number(&values, myelin_ask_stream(agent, w[0], w[1], NULL, payload.bytes, payload.size));
  if (strcmp(name, "follow") == 0) return keep_number(&values, myelin_follow(agent, w[0], payload.bytes));
  if (strcmp(name, "part") == 0) return next_part();
  if (strcmp(name, "stop") == 0) return myelin_close(agent, values);
  if (strcmp(name, "produce") == 0) return keep_channel(w[0], myelin_set_callback(agent, w[0], produce, NULL));
  if (strcmp(name, "serve") == 0)
    return keep_channel(w[0], myelin_set_callback(agent, w[1], obey, NULL)) < 0 ? -1 : keep_channel(w[0], myelin_serve(agent, w[0], w[1]));
  if (strcmp(name, "anycast") == 0)
    return myelin_anycast(agent, w[0], w[1], NULL, payload.bytes, payload.size, &answer) < 0 ? -1 : tell_message(&answer);
  return run_job(name, w, payload);
}
