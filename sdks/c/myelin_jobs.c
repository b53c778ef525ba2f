/* Jobs, by the methods of the door (docs/reference/jobs.md). myelin_jobs.h describes the functions. */
#include "myelin_jobs.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SPACES " \t\r\n"
/* The pause before a wait that a restart of the agent has interrupted goes on. */
#define RESUME_MS 100

struct myelin_job {
  myelin *agent;
  char id[128];
  char *place; /* the parameters that find it */
  char *text;  /* what was returned last */
  char *cursor; /* of the last event, as JSON, or NULL */
  uint32_t events;
  myelin_message page;
  const char *unread; /* within the page, or NULL */
  void (*rewound)(size_t index, void *context);
  void *context;
};

typedef struct attempt {
  myelin_run run; /* first, so that a pointer to it is one to the attempt */
  struct attempt *next;
  myelin *agent;
  myelin_worker *worker; /* NULL once that is closed */
  myelin_message news;
  char *input, *checkpoint;
  uint32_t connection; /* on which its number counts */
  int is_taken;
  char number[24], code[64];
} attempt;

struct myelin_worker {
  myelin *agent;
  uint32_t news;
  uint32_t asked[2]; /* the last heartbeat, and the draining */
  attempt *attempts; /* the oldest first */
  int64_t beat_ms, next_beat_ms;
  uint32_t connection;
  char about[48]; /* the parameters that name it on that connection, or empty */
};

/* JSON */

/* The first comma or closing bracket outside of the value, or the end. NULL if the value is unfinished. */
static const char *value_end(const char *at) {
  int depth = 0, is_text = 0;
  for (; *at != 0; at++) {
    if (is_text && *at == '\\' && at[1] != 0) at++;
    else if (*at == '"') is_text = !is_text;
    else if (is_text) continue;
    else if (*at == '{' || *at == '[') depth++;
    else if (depth == 0 && strchr(",}]", *at) != NULL) return at;
    else if (*at == '}' || *at == ']') depth--;
  }
  return depth == 0 && !is_text ? at : NULL;
}

/* Whether it cannot reach into what stands around it. The agent checks the rest. */
static int is_one(const char *json) {
  const char *last = json == NULL ? NULL : value_end(json);
  return last != NULL && *last == 0 && json[strspn(json, SPACES)] != 0;
}

const char *myelin_item(const char **at, size_t *size) {
  const char *first = *at + strspn(*at, SPACES);
  if (*first == 0 || strchr("[{,", *first) == NULL) return NULL;
  first += 1 + strspn(first + 1, SPACES);
  const char *last = value_end(first);
  if (last == NULL || last == first) return NULL;
  *at = last;
  *size = (size_t)(last - first);
  return first;
}

const char *myelin_member(const char *json, const char *name, size_t *size) {
  size_t length = strlen(name);
  for (const char *pair; (pair = myelin_item(&json, size)) != NULL;) {
    if (*pair != '"' || strncmp(pair + 1, name, length) != 0 || pair[length + 1] != '"') continue;
    const char *value = pair + length + 2;
    value += strspn(value, ":" SPACES);
    *size -= (size_t)(value - pair);
    return value;
  }
  return NULL;
}

static int has(const char *json, const char *name, const char *written) {
  size_t size;
  const char *value = myelin_member(json, name, &size);
  return value != NULL && size == strlen(written) && memcmp(value, written, size) == 0;
}

static int64_t number_of(const char *json, const char *name) {
  size_t size;
  const char *value = myelin_member(json, name, &size);
  return value == NULL ? 0 : strtoll(value, NULL, 10);
}

static void *allocate(myelin *m, size_t size) {
  void *memory = calloc(1, size);
  if (memory == NULL) myelin_set_error(m, "DOOR_CLOSED", "no memory for a job");
  return memory;
}

/* A missing value, which is undefined in TypeScript, is null. Free the result. */
static char *copy_member(myelin *m, const char *json, const char *name) {
  size_t size;
  const char *value = myelin_member(json, name, &size);
  if (value == NULL) size = strlen(value = "null");
  char *copy = allocate(m, size + 1);
  return copy == NULL ? NULL : memcpy(copy, value, size);
}

/* An object with the pairs of another, which may be NULL, and further ones. For each of them, a letter of `kinds`
 * says whether the argument behind its name is JSON (j), JSON for a list of one (l), or a text (t). Free the result. */
static char *object(myelin *m, const char *given, const char *kinds, ...) {
  const char *pairs = given == NULL ? "" : given + strspn(given, SPACES);
  if (*pairs == 0) pairs = "{}";
  if (*pairs != '{' || !is_one(pairs) || strrchr(pairs, '}') == NULL)
    return myelin_set_error(m, "DOOR_PROTOCOL", "the options must be a JSON object"), NULL;
  size_t length = (size_t)(strrchr(pairs, '}') - pairs);
  char *all = allocate(m, length + 2);
  if (all != NULL) memcpy(all, pairs, length);
  va_list more;
  va_start(more, kinds);
  for (; all != NULL && *kinds != 0; kinds++) {
    const char *name = va_arg(more, const char *), *value = va_arg(more, const char *);
    char *longer = NULL;
    if (*kinds != 't' && !is_one(value)) myelin_set_error(m, "DOOR_PROTOCOL", "a value of a job must be one JSON value");
    else longer = allocate(m, length + strlen(name) + (*kinds == 't' ? 6 : 1) * strlen(value) + 16);
    if (longer != NULL) {
      int is_first = all[1 + strspn(all + 1, SPACES)] == 0;
      char *at = longer + sprintf(longer, "%s%s\"%s\":", all, is_first ? "" : ",", name);
      if (*kinds == 't') myelin_quote(at, value);
      else sprintf(at, *kinds == 'l' ? "[%s]" : "%s", value);
      length = strlen(longer);
    }
    free(all);
    all = longer;
  }
  va_end(more);
  return all == NULL ? NULL : strcat(all, "}");
}

/* Calls a method with parameters that `object` has made, and frees them. */
static int call(myelin *m, const char *method, char *parameters, myelin_message *answer) {
  int result = parameters == NULL ? -1 : myelin_call(m, method, parameters, answer);
  free(parameters);
  return result;
}

/* Submitting */

static myelin_job *job_of(myelin *m, const char *method, char *parameters, const char *options) {
  myelin_message found;
  if (call(m, method, parameters, &found) < 0) return NULL;
  myelin_job *job = allocate(m, sizeof *job);
  if (job != NULL) {
    size_t size;
    int has_keeper = options != NULL && myelin_member(options, "at", &size) != NULL;
    char *keeper = has_keeper ? copy_member(m, options, "at") : NULL;
    job->agent = m;
    myelin_field(found.payload, "id", job->id, sizeof job->id);
    job->place = object(m, NULL, has_keeper ? "tj" : "t", "id", job->id, "at", keeper);
    free(keeper);
  }
  myelin_free(&found);
  if (job != NULL && job->place != NULL) return job;
  free(job);
  return NULL;
}

myelin_job *myelin_submit(myelin *m, const char *queue, const char *input, const char *options) {
  return job_of(m, "job-submit", object(m, options, "tj", "queue", queue, "input", input), options);
}

myelin_job *myelin_find_job(myelin *m, const char *id, const char *options) {
  return job_of(m, "job-status", object(m, options, "t", "id", id), options);
}

void myelin_job_free(myelin_job *job) {
  if (job == NULL) return;
  if (job->events != 0) myelin_close(job->agent, job->events);
  myelin_free(&job->page);
  free(job->place);
  free(job->text);
  free(job->cursor);
  free(job);
}

const char *myelin_job_id(const myelin_job *job) { return job->id; }

void myelin_job_on_rewind(myelin_job *job, void (*rewound)(size_t index, void *context), void *context) {
  job->rewound = rewound;
  job->context = context;
}

static const char *keep_text(myelin_job *job, char *text) {
  free(job->text);
  return job->text = text;
}

/* What is left of a timeout, which stays -1 if it has no limit. */
static int time_left(int timeout_ms, int64_t began_ms) {
  int64_t left_ms = began_ms + timeout_ms - myelin_now_ms();
  return timeout_ms < 0 ? -1 : left_ms < 0 ? 0 : (int)left_ms;
}

/* An agent that shuts down refuses at once, so it is not asked again at once. */
static void pause_reading(myelin *m, int left_ms) {
  if (left_ms != 0) myelin_poll(m, left_ms < 0 || left_ms > RESUME_MS ? RESUME_MS : left_ms);
}

/* Goes behind an event of the page. */
static int pass_event(myelin_job *job, const char *event, const char *rest) {
  char *cursor = copy_member(job->agent, event, "cursor");
  if (cursor == NULL) return -1;
  free(job->cursor);
  job->cursor = cursor;
  job->unread = rest;
  return 0;
}

static int next_part(myelin_job *job, int timeout_ms, const char **part) {
  myelin *m = job->agent;
  if (job->events == 0) {
    char *parameters = object(m, job->place, job->cursor == NULL ? "" : "j", "after", job->cursor);
    int64_t opened = parameters == NULL ? -1 : myelin_follow(m, "job-events", parameters);
    free(parameters);
    if (opened < 0) return -1;
    job->events = (uint32_t)opened;
  }
  for (;;) {
    size_t size;
    const char *rest = job->unread, *event = rest == NULL ? NULL : myelin_item(&rest, &size);
    if (event == NULL) {
      myelin_free(&job->page);
      job->unread = NULL;
      int outcome = myelin_next(m, job->events, timeout_ms, &job->page);
      if (outcome != MYELIN_VALUE) return outcome;
      job->unread = myelin_member(job->page.payload, "events", &size);
    } else if (!has(event, "kind", "\"rewind\"")) {
      if ((*part = keep_text(job, copy_member(m, event, "value"))) == NULL) return -1;
      return pass_event(job, event, rest) < 0 ? -1 : MYELIN_VALUE;
    } else if (job->rewound == NULL) {
      return myelin_set_error(m, "JOB_REWOUND", "a later attempt has replaced parts; read them again, or use myelin_job_on_rewind");
    } else {
      if (pass_event(job, event, rest) < 0) return -1;
      job->rewound((size_t)number_of(event, "index"), job->context);
    }
  }
}

int myelin_job_next(myelin_job *job, int timeout_ms, const char **part) {
  myelin *m = job->agent;
  for (int64_t began_ms = myelin_now_ms();;) {
    if (job->events == 0 && myelin_reach(m, time_left(timeout_ms, began_ms)) < 0) break;
    int outcome = next_part(job, time_left(timeout_ms, began_ms), part);
    if (outcome >= 0 || !myelin_is_interruption(m, myelin_code(m))) return outcome;
    myelin_close(m, job->events);
    myelin_free(&job->page);
    job->events = 0;
    job->unread = NULL;
    if (time_left(timeout_ms, began_ms) == 0) break;
    pause_reading(m, time_left(timeout_ms, began_ms));
  }
  myelin_set_error(m, "", "");
  return MYELIN_PENDING;
}

static const char *ask_result(myelin_job *job, int timeout_ms) {
  myelin_message answer;
  char limit[16];
  sprintf(limit, "%d", timeout_ms > 0 ? timeout_ms : 1);
  char *parameters = object(job->agent, job->place, timeout_ms < 0 ? "" : "j", "timeoutMs", limit);
  if (call(job->agent, "job-result", parameters, &answer) < 0) return NULL;
  keep_text(job, copy_member(job->agent, answer.payload, "value"));
  myelin_free(&answer);
  return job->text;
}

const char *myelin_job_result(myelin_job *job, int timeout_ms) {
  myelin *m = job->agent;
  for (int64_t began_ms = myelin_now_ms(); myelin_reach(m, time_left(timeout_ms, began_ms)) == 0;) {
    const char *result = ask_result(job, time_left(timeout_ms, began_ms));
    if (result != NULL || !myelin_is_interruption(m, myelin_code(m))) return result;
    if (time_left(timeout_ms, began_ms) == 0) break;
    pause_reading(m, time_left(timeout_ms, began_ms));
  }
  return myelin_set_error(m, "JOB_TIMEOUT", "the agent is away; the job goes on when it is back"), NULL;
}

const char *myelin_job_status(myelin_job *job) {
  myelin_message answer;
  if (myelin_call(job->agent, "job-status", job->place, &answer) < 0) return NULL;
  keep_text(job, object(job->agent, answer.payload, ""));
  myelin_free(&answer);
  return job->text;
}

int myelin_job_cancel(myelin_job *job) {
  myelin_message answer;
  if (myelin_call(job->agent, "job-cancel", job->place, &answer) < 0) return -1;
  int is_cancelled = has(answer.payload, "state", "\"cancelled\"");
  myelin_free(&answer);
  return is_cancelled;
}

/* Working */

static void name_worker(myelin_worker *worker, const myelin_message *ready) {
  worker->connection = myelin_connection(worker->agent);
  sprintf(worker->about, "{\"worker\":%lld}", (long long)number_of(ready->payload, "worker"));
}

myelin_worker *myelin_work(myelin *m, const char *queue, const char *options) {
  myelin_message ready;
  char *parameters = object(m, options, "t", "queue", queue);
  myelin_worker *worker = parameters == NULL ? NULL : allocate(m, sizeof *worker);
  int64_t news = worker == NULL ? -1 : myelin_follow_restored(m, "job-work", parameters);
  if (news > 0 && myelin_next(m, (uint32_t)news, -1, &ready) == MYELIN_VALUE) {
    worker->agent = m;
    worker->news = (uint32_t)news;
    worker->beat_ms = number_of(parameters, "leaseMs") / 6;
    name_worker(worker, &ready);
    myelin_free(&ready);
  } else {
    free(worker);
    worker = NULL;
  }
  free(parameters);
  return worker;
}

/* Calls a method without waiting for its answer, and forgets the call before it. */
static int tell(myelin_worker *worker, uint32_t *asked, const char *method, const char *parameters) {
  myelin_close(worker->agent, *asked);
  myelin_pin(worker->agent, worker->connection);
  int64_t number = myelin_begin_call(worker->agent, method, parameters);
  *asked = number < 0 ? 0 : (uint32_t)number;
  return number < 0 ? -1 : 0;
}

static void abort_all(myelin_worker *worker) {
  for (attempt *one = worker->attempts; one != NULL; one = one->next)
    if (one->code[0] == 0) strcpy(one->code, "JOB_CLOSED");
}

static void free_attempt(attempt *one) {
  myelin_free(&one->news);
  free(one->input);
  free(one->checkpoint);
  free(one);
}

/* Aborts the runs of a worker that the agent does not have any more. The program never gets those that wait. */
static void lose_runs(myelin_worker *worker) {
  abort_all(worker);
  worker->about[0] = 0;
  for (attempt **at = &worker->attempts, *one; (one = *at) != NULL;) {
    if (one->is_taken) at = &one->next;
    else {
      *at = one->next;
      free_attempt(one);
    }
  }
}

/* Takes a job, its abort, or the new name of a restored worker. It owns the news. */
static int take_news(myelin_worker *worker, myelin_message *news) {
  char number[24];
  size_t size;
  if (has(news->payload, "kind", "\"ready\"")) {
    lose_runs(worker);
    name_worker(worker, news);
  }
  sprintf(number, "%lld", (long long)number_of(news->payload, "run"));
  attempt **at = &worker->attempts;
  while (*at != NULL && ((*at)->connection != worker->connection || strcmp((*at)->number, number) != 0)) at = &(*at)->next;
  int is_job = *at == NULL && has(news->payload, "kind", "\"job\"");
  attempt *one = is_job ? allocate(worker->agent, sizeof *one) : NULL;
  if (one == NULL) {
    if (*at != NULL && has(news->payload, "kind", "\"abort\"")) myelin_field(news->payload, "code", (*at)->code, sizeof (*at)->code);
    myelin_free(news);
    return is_job ? -1 : MYELIN_VALUE;
  }
  int has_checkpoint = myelin_member(news->payload, "checkpoint", &size) != NULL;
  one->agent = worker->agent;
  one->worker = worker;
  one->connection = worker->connection;
  one->news = *news;
  strcpy(one->number, number);
  one->run.details = news->payload;
  one->run.attempt = (int)number_of(news->payload, "attempt");
  one->run.input = one->input = copy_member(one->agent, news->payload, "input");
  if (has_checkpoint) one->run.checkpoint = one->checkpoint = copy_member(one->agent, news->payload, "checkpoint");
  if (one->input == NULL || (has_checkpoint && one->checkpoint == NULL)) return free_attempt(one), -1;
  *at = one;
  return MYELIN_VALUE;
}

/* Takes one piece of news, and renews the lease if that is due. It returns as myelin_next does. */
static int listen_once(myelin_worker *worker, int timeout_ms) {
  myelin_message news;
  if (worker->news == 0) return MYELIN_ENDED;
  if (worker->beat_ms > 0 && worker->about[0] != 0) {
    if (myelin_now_ms() >= worker->next_beat_ms) {
      worker->next_beat_ms = myelin_now_ms() + worker->beat_ms;
      tell(worker, &worker->asked[0], "job-beat", worker->about);
    }
    if (timeout_ms < 0 || timeout_ms > worker->beat_ms) timeout_ms = (int)worker->beat_ms;
  }
  int outcome = myelin_next(worker->agent, worker->news, timeout_ms, &news);
  if (outcome <= MYELIN_ENDED) abort_all(worker);
  if (worker->connection != myelin_connection(worker->agent)) lose_runs(worker);
  return outcome == MYELIN_VALUE ? take_news(worker, &news) : outcome;
}

int myelin_take(myelin_worker *worker, int timeout_ms, myelin_run **run) {
  int64_t end_ms = myelin_now_ms() + timeout_ms;
  for (;;) {
    if (worker->connection != myelin_connection(worker->agent)) lose_runs(worker);
    for (attempt *one = worker->attempts; one != NULL; one = one->next) {
      if (one->is_taken) continue;
      one->is_taken = 1;
      *run = &one->run;
      return MYELIN_VALUE;
    }
    int64_t left_ms = end_ms - myelin_now_ms();
    int outcome = listen_once(worker, timeout_ms < 0 ? -1 : left_ms > 0 ? (int)left_ms : 0);
    if (outcome <= MYELIN_ENDED || (outcome == MYELIN_PENDING && timeout_ms >= 0 && left_ms <= 0)) return outcome;
  }
}

const char *myelin_aborted(myelin_run *run) {
  attempt *one = (attempt *)run;
  while (one->code[0] == 0 && listen_once(one->worker, 0) == MYELIN_VALUE) {}
  return one->code[0] == 0 ? NULL : one->code;
}

/* Calls a method about a run. Its number means another run on a later connection. */
static int call_about(attempt *one, const char *method, char *parameters) {
  if (parameters != NULL) myelin_pin(one->agent, one->connection);
  return call(one->agent, method, parameters, NULL);
}

static int report(myelin_run *run, const char *method, const char *kinds, const char *name, const char *value) {
  attempt *one = (attempt *)run;
  if (myelin_aborted(run) != NULL) return myelin_set_error(one->agent, one->code, "the run is aborted");
  return call_about(one, method, object(one->agent, NULL, kinds, "run", one->number, name, value));
}

int myelin_yield(myelin_run *run, const char *part) { return report(run, "job-yield", "jl", "parts", part); }

int myelin_save(myelin_run *run, const char *checkpoint) { return report(run, "job-save", "jj", "checkpoint", checkpoint); }

static void forget(attempt *one) {
  attempt **at = one->worker == NULL ? NULL : &one->worker->attempts;
  while (at != NULL && *at != one) at = &(*at)->next;
  if (at != NULL) *at = one->next;
  free_attempt(one);
}

static int give_up(myelin_run *run, const char *reason, const char *is_final) {
  attempt *one = (attempt *)run;
  myelin *m = one->agent;
  int result = call_about(one, "job-finish", object(m, NULL, "jtj", "run", one->number, "error", reason, "isFinal", is_final));
  forget(one);
  return result;
}

int myelin_run_fail(myelin_run *run, const char *reason) { return give_up(run, reason, "false"); }

int myelin_run_refuse(myelin_run *run, const char *reason) { return give_up(run, reason, "true"); }

int myelin_finish(myelin_run *run, const char *result) {
  attempt *one = (attempt *)run;
  myelin *m = one->agent;
  char code[64], reason[1024];
  /* The agent drops the result of an aborted run, and the program should know. */
  snprintf(code, sizeof code, "%s", myelin_aborted(run) == NULL ? "" : one->code);
  strcpy(reason, "the run is aborted");
  if (code[0] == 0) {
    if (call_about(one, "job-finish", object(m, NULL, "jj", "run", one->number, "result", result)) == 0) return forget(one), 0;
    snprintf(code, sizeof code, "%s", myelin_code(m));
    snprintf(reason, sizeof reason, "%s", myelin_reason(m));
  }
  /* Another attempt would fail at the same result. */
  give_up(run, reason, one->code[0] == 0 ? "true" : "false");
  return myelin_set_error(m, code, reason);
}

int myelin_drain(myelin_worker *worker, int limit_ms) {
  char parameters[sizeof worker->about + 32];
  int is_lost = myelin_stop_restoring(worker->agent, worker->news);
  if (is_lost || worker->connection != myelin_connection(worker->agent)) {
    /* It has no jobs that could go on. */
    lose_runs(worker);
    myelin_close(worker->agent, worker->news);
    worker->news = 0;
    return 0;
  }
  sprintf(parameters, "{\"drainMs\":%d,%s", limit_ms < 0 ? 0 : limit_ms, worker->about + 1);
  return tell(worker, &worker->asked[1], "job-drain", parameters);
}

void myelin_worker_close(myelin_worker *worker) {
  if (worker == NULL) return;
  myelin_close(worker->agent, worker->news);
  for (int i = 0; i < 2; i++) myelin_close(worker->agent, worker->asked[i]);
  abort_all(worker);
  for (attempt *one = worker->attempts, *next; one != NULL; one = next) {
    next = one->next;
    one->worker = NULL;
    if (!one->is_taken) myelin_run_fail(&one->run, "the worker is closed");
  }
  free(worker);
}
