/* What the files of the driver share. */
#include "../myelin_jobs.h"

/* A text as the cases write it: *N is N times x, and - is empty. */
typedef struct text {
  char *bytes;
  size_t size;
} text;

/* driver.c */
extern myelin *agent;
extern char *result;
text read_text(const char *written);
char *describe(const char *type, const void *payload, size_t size);
void note(const char *type, const void *payload, size_t size);
void obey(myelin *m, const myelin_message *message, void *context);
void hold(const myelin_message *message);
int keep_channel(const char *name, int64_t channel);

/* readers.c */
int open_reader(const char *kind, const char *source, const char *options);
int await_reader_end(void);

/* long_work.c */
int run_long_work(const char *name, char **words, text payload);
void await_cancellation(uint32_t number);
void tend(void);
int leave_queue(const char *name);
void end_long_work(void);
