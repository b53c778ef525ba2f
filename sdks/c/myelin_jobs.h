/* Jobs for programs in C: durable work that streams its output and can be cancelled (docs/guides/jobs/queues.md).
 * Add myelin_jobs.c to your program, beside myelin.c.
 *
 * Inputs, parts, checkpoints and results are JSON texts. Options are a JSON object or NULL; docs/reference/jobs.md
 * lists them. After NULL or -1, myelin_code and myelin_reason tell why. Timeouts are those of myelin_next. Free
 * jobs, runs and workers before their connection. */
#ifndef MYELIN_JOBS_H
#define MYELIN_JOBS_H

#include "myelin.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Finds the value under a name of a JSON object. Returns where its JSON begins and sets its size, or returns NULL. */
const char *myelin_member(const char *json, const char *name, size_t *size);

/* The same for the next element of a list. Begin with *at at the list; it is moved on. */
const char *myelin_item(const char **at, size_t *size);

/* Submitting */

typedef struct myelin_job myelin_job;

/* Returns when the job is stored. */
myelin_job *myelin_submit(myelin *agent, const char *queue, const char *input, const char *options);

/* Finds a job by its id, also after a restart. The option "at" names the agent that keeps it. */
myelin_job *myelin_find_job(myelin *agent, const char *id, const char *options);

/* The job goes on. */
void myelin_job_free(myelin_job *job);

const char *myelin_job_id(const myelin_job *job);

/* The texts of the next three functions are there until you call one of them again for this job. */

/* Takes the next part, and returns as myelin_next does. Unless the job is done, it ends with the error of
 * myelin_job_result. It fails with JOB_REWOUND if a later attempt replaces parts that it has given you. */
int myelin_job_next(myelin_job *job, int timeout_ms, const char **part);

/* Waits for the result. Fails with JOB_DEAD or JOB_CANCELLED, or with JOB_TIMEOUT unless the timeout is -1. */
const char *myelin_job_result(myelin_job *job, int timeout_ms);

/* JSON with "queue", "state", "attempt", "error" and more. */
const char *myelin_job_status(myelin_job *job);

/* Lets myelin_job_next go on when parts are replaced. The function gets the number of those that still count. */
void myelin_job_on_rewind(myelin_job *job, void (*rewound)(size_t index, void *context), void *context);

/* Aborts the job and its handler. Returns 1, or 0 if the job is done or dead. */
int myelin_job_cancel(myelin_job *job);

/* Working */

typedef struct myelin_worker myelin_worker;

/* One attempt of a job. */
typedef struct myelin_run {
  const char *input;
  const char *checkpoint; /* what an earlier attempt has saved last, or NULL */
  int attempt;            /* from 1 */
  const char *details;    /* JSON with "id", "queue", "fence", "from", "submitter" and "trace" */
} myelin_run;

/* Starts a worker. With the option "concurrency", you can hold that many runs at once. Without the option
 * "leaseMs", a program that hangs keeps its jobs. With it, call myelin_take, myelin_aborted, myelin_yield or
 * myelin_save at least three times in that time, or they go to other workers. */
myelin_worker *myelin_work(myelin *agent, const char *queue, const char *options);

/* Takes the next job, and returns as myelin_next does. End each run with myelin_finish, myelin_run_fail or
 * myelin_run_refuse, an aborted one too; they free it. */
int myelin_take(myelin_worker *worker, int timeout_ms, myelin_run **run);

/* JOB_CANCELLED, JOB_TIME_LIMIT, JOB_LOST or JOB_CLOSED if the run is not wanted any more, or NULL. Ask often
 * during long work; it neither waits nor runs callbacks. */
const char *myelin_aborted(myelin_run *run);

/* Adds a part to the output. It waits while the keeper is behind. */
int myelin_yield(myelin_run *run, const char *part);

/* Stores a checkpoint. The next attempt gets it, and its parts follow those yielded before. */
int myelin_save(myelin_run *run, const char *checkpoint);

/* Ends the job with its result. If that is no JSON or too large, the job is dead. */
int myelin_finish(myelin_run *run, const char *result);

/* The job is tried again. The submitter reads the reason. */
int myelin_run_fail(myelin_run *run, const char *reason);

/* The job is dead at once. */
int myelin_run_refuse(myelin_run *run, const char *reason);

/* Takes no more jobs, and gives those that run this long. It does not wait: myelin_take returns MYELIN_ENDED when
 * the worker has closed. */
int myelin_drain(myelin_worker *worker, int limit_ms);

/* Frees the worker. Its jobs go to other workers; runs that you hold are aborted, and still have to be ended. */
void myelin_worker_close(myelin_worker *worker);

#ifdef __cplusplus
}
#endif
#endif
