//! Jobs, from the side of their worker.

use crate::frame::Frame;
use crate::handling::surviving;
use crate::job::{number_of, value_of};
use crate::json::{field, is_one, member, object, quote};
use crate::link::{lock, Link};
use crate::values::follow;
use crate::{Agent, Error, Signal, Values};
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// How long this process may be frozen before its jobs go to other workers.
const LEASE_MS_DEFAULT: &str = "30000";

/// Takes jobs from a queue. Dropping it aborts those that run, and they go to other workers.
#[must_use = "the worker is closed when this is dropped"]
pub struct Worker {
    link: Arc<Link>,
    /// The parameters that name it.
    about: String,
    /// Cancelled when no more jobs arrive.
    closed: Signal,
    stop: Frame,
}

/// One attempt of a job.
pub struct RunningJob {
    /// The id of the job.
    pub id: String,
    /// JSON.
    pub input: String,
    /// What an earlier attempt has saved last, as JSON.
    pub checkpoint: Option<String>,
    /// Counts from 1.
    pub attempt: u64,
    /// JSON that has `queue`, `fence`, `from`, `submitter` and `trace` too.
    pub details: String,
    /// Is cancelled with `JOB_CANCELLED`, `JOB_TIME_LIMIT`, `JOB_LOST` or `JOB_CLOSED`.
    pub signal: Signal,
    link: Arc<Link>,
    run: String,
}

impl Agent {
    /// Calls the handler, in a thread of its own, for each job that it gets from the queue. The options are JSON or
    /// empty, such as `concurrency` and `at`. The handler returns the result as JSON. After an error, which the
    /// submitter reads, the job is tried again, unless that is [`Error::refused`].
    pub fn work<F>(&self, queue: &str, options: &str, handler: F) -> Result<Worker, Error>
    where
        F: Fn(&RunningJob) -> Result<String, Error> + Send + Sync + 'static,
    {
        let lease = member(options, "leaseMs")
            .is_none()
            .then_some(("leaseMs", LEASE_MS_DEFAULT));
        let parameters = object(
            &object(options, &Vec::from_iter(lease))?,
            &[("queue", &quote(queue))],
        )?;
        let closed = Signal::new();
        let mut news = follow(&self.link, "job-work", &parameters, Some(&closed))?;
        let ready = news.next().unwrap_or_else(|| Err(closed_worker()))?;
        let about = object("", &[("worker", &value_of(&ready, "worker"))])?;
        let worker = Worker {
            link: self.link.clone(),
            about,
            closed,
            stop: news.stop_frame(),
        };
        lock(&self.link.workers).push(worker.stop.id);

        let (link, closed) = (self.link.clone(), worker.closed.clone());
        std::thread::spawn(move || take_jobs(&link, news, &closed, Arc::new(handler)));
        let (link, closed, about) = (
            self.link.clone(),
            worker.closed.clone(),
            worker.about.clone(),
        );
        let interval = Duration::from_millis(number_of(&parameters, "leaseMs").max(200) / 4);
        std::thread::spawn(move || {
            while closed.sleep(interval).is_ok() {
                let _ = link.call("job-beat", &about, None);
            }
        });
        Ok(worker)
    }
}

impl Worker {
    /// Takes no more jobs, waits at most this long for those that run, and closes the worker.
    pub fn drain(self, limit: Duration) -> Result<(), Error> {
        let parameters = object(&self.about, &[("drainMs", &limit.as_millis().to_string())])?;
        self.link.call("job-drain", &parameters, None).map(drop)
    }

    /// Waits until no more jobs arrive, because the agent has gone for example, and returns why.
    pub fn wait(&self) -> Error {
        loop {
            if let Err(reason) = self.closed.sleep(Duration::MAX) {
                return reason;
            }
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // First, or the end of an aborted handler would count as its failure.
        self.link.stop(&self.stop);
        lock(&self.link.workers).retain(|id| *id != self.stop.id);
        self.closed.abort(closed_worker());
    }
}

fn take_jobs<F>(link: &Arc<Link>, news: Values<String>, closed: &Signal, handler: Arc<F>)
where
    F: Fn(&RunningJob) -> Result<String, Error> + Send + Sync + 'static,
{
    let signals = Arc::new(Mutex::new(HashMap::new()));
    for one in news {
        let Ok(one) = one.map_err(|reason| closed.abort(reason)) else {
            break;
        };
        let (run, text) = (value_of(&one, "run"), |name| {
            field(&one, name).unwrap_or_default()
        });
        if text("kind") == "job" {
            let job = RunningJob {
                id: text("id"),
                input: value_of(&one, "input"),
                checkpoint: member(&one, "checkpoint").map(str::to_owned),
                attempt: number_of(&one, "attempt"),
                details: one,
                signal: Signal::new(),
                link: link.clone(),
                run: run.clone(),
            };
            lock(&signals).insert(run, job.signal.clone());
            let (handler, signals) = (handler.clone(), signals.clone());
            std::thread::spawn(move || {
                job.finish(surviving(|| handler(&job)));
                lock(&signals).remove(&job.run);
            });
        } else if let Some(signal) = lock(&signals).get(&run).filter(|_| text("kind") == "abort") {
            signal.abort(Error::new(&text("code"), &text("message")));
        }
    }
    closed.abort(closed_worker());
    for signal in lock(&signals).values() {
        signal.abort(closed_worker());
    }
}

fn closed_worker() -> Error {
    Error::new("JOB_CLOSED", "the worker is closed")
}

impl RunningJob {
    /// Adds a part to the output, as JSON. It waits while the keeper is behind.
    pub fn send(&self, part: &str) -> Result<(), Error> {
        // Within the list, two values would pass for two parts.
        let parts = if is_one(part) {
            format!("[{part}]")
        } else {
            String::new()
        };
        self.report("job-yield", ("parts", &parts), Some(&self.signal))
    }

    /// Stores a checkpoint, as JSON. The next attempt gets it, and its parts follow those sent before.
    pub fn save(&self, checkpoint: &str) -> Result<(), Error> {
        self.report("job-save", ("checkpoint", checkpoint), Some(&self.signal))
    }

    fn report(
        &self,
        method: &str,
        value: (&str, &str),
        signal: Option<&Signal>,
    ) -> Result<(), Error> {
        self.link
            .call(method, &object("", &[("run", &self.run), value])?, signal)
            .map(drop)
    }

    fn finish(&self, outcome: Result<String, Error>) {
        // Another attempt would fail at the same result.
        let is_final = outcome.as_ref().map_or_else(Error::is_final, |_| true);
        let Err(error) =
            outcome.and_then(|result| self.report("job-finish", ("result", &result), None))
        else {
            return;
        };
        let (run, reason) = (&self.run, quote(&error.message));
        let parameters = format!("{{\"run\":{run},\"error\":{reason},\"isFinal\":{is_final}}}");
        let _ = self.link.call("job-finish", &parameters, None);
    }
}
