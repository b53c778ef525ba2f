//! Jobs, from the side of their submitter.

use crate::json::{field, items, member, object, quote};
use crate::reconnect::Reconnector;
use crate::values::follow;
use crate::{Agent, Error, Signal, Values};
use std::collections::VecDeque;
use std::sync::Arc;

/// The handle of a submitted job. Inputs, parts, checkpoints and results are JSON texts. Dropping it, or cancelling a
/// signal that you pass to it, does not cancel the job.
#[derive(Clone)]
pub struct Job {
    /// Finds the job again with [`Agent::job`], also after a restart.
    pub id: String,
    /// The name of its queue.
    pub queue: String,
    link: Arc<Reconnector>,
    /// The parameters that find it.
    place: String,
}

/// What the handler of a job has sent.
pub struct Part {
    /// Counts from 0.
    pub index: usize,
    /// JSON.
    pub value: String,
    /// Pass it to [`Job::parts_after`] to go on behind this part.
    pub cursor: String,
}

/// The parts of a job. Unless that is done, the last item is the error of [`Job::result`]. If a later attempt
/// replaces parts that were read, it is `JOB_REWOUND`.
#[must_use]
pub struct Parts<'a> {
    pages: Option<Pages>,
    events: VecDeque<String>,
    on_rewind: Option<Box<dyn FnMut(usize) + Send + 'a>>,
}

impl Agent {
    /// Returns when the job is stored. The options are JSON or empty; docs/reference/jobs.md lists them.
    pub fn submit(&self, queue: &str, input: &str, options: &str) -> Result<Job, Error> {
        self.job_of(
            "job-submit",
            options,
            &[("queue", &quote(queue)), ("input", input)],
        )
    }

    /// Finds a job by its id. The option `at` names the agent that keeps it.
    pub fn job(&self, id: &str, options: &str) -> Result<Job, Error> {
        self.job_of("job-status", options, &[("id", &quote(id))])
    }

    fn job_of(&self, method: &str, options: &str, pairs: &[(&str, &str)]) -> Result<Job, Error> {
        let found = self.link.call(method, &object(options, pairs)?, None)?;
        let id = field(&found, "id").unwrap_or_default();
        let keeper = object(
            "",
            &Vec::from_iter(member(options, "at").map(|at| ("at", at))),
        )?;
        Ok(Job {
            place: object(&keeper, &[("id", &quote(&id))])?,
            id,
            queue: field(&found, "queue").unwrap_or_default(),
            link: self.link.clone(),
        })
    }
}

impl Job {
    /// Waits for the end of the job. Fails with `JOB_DEAD` or `JOB_CANCELLED`.
    pub fn result(&self, signal: Option<&Signal>) -> Result<String, Error> {
        let signed = self
            .link
            .resume(signal, || self.link.call("job-result", &self.place, signal))?;
        Ok(value_of(&signed, "value"))
    }

    /// JSON with `state`, `attempt`, `error` and more.
    pub fn status(&self) -> Result<String, Error> {
        self.link.call("job-status", &self.place, None)
    }

    /// Aborts the job and its handler. Returns false if the job is done or dead.
    pub fn cancel(&self) -> Result<bool, Error> {
        let status = self.link.call("job-cancel", &self.place, None)?;
        Ok(field(&status, "state").as_deref() == Some("cancelled"))
    }

    /// Reads the parts from the first.
    pub fn parts<'a>(&self, signal: Option<&Signal>) -> Result<Parts<'a>, Error> {
        self.read(None, signal)
    }

    /// Reads the parts behind the one with this cursor.
    pub fn parts_after<'a>(
        &self,
        cursor: &str,
        signal: Option<&Signal>,
    ) -> Result<Parts<'a>, Error> {
        self.read(Some(cursor.to_owned()), signal)
    }

    fn read<'a>(&self, after: Option<String>, signal: Option<&Signal>) -> Result<Parts<'a>, Error> {
        let pages = Pages {
            values: self.follow_events(after.as_deref(), signal)?,
            job: self.clone(),
            after,
            signal: signal.cloned(),
        };
        Ok(Parts {
            pages: Some(pages),
            events: VecDeque::new(),
            on_rewind: None,
        })
    }

    fn follow_events(
        &self,
        after: Option<&str>,
        signal: Option<&Signal>,
    ) -> Result<Values<String>, Error> {
        let parameters = match after {
            Some(cursor) => object(&self.place, &[("after", &quote(cursor))])?,
            None => self.place.clone(),
        };
        self.link.resume(signal, || {
            follow(&self.link.reach(signal)?, "job-events", &parameters, signal)
        })
    }
}

/// The events of a job. After a restart of the agent, they go on behind the last one.
struct Pages {
    values: Values<String>,
    job: Job,
    after: Option<String>,
    signal: Option<Signal>,
}

impl Pages {
    fn next(&mut self) -> Option<Result<Vec<String>, Error>> {
        let page = loop {
            match self.values.next()? {
                Ok(page) => break page,
                Err(error) if !self.job.link.is_interruption(&error) => return Some(Err(error)),
                Err(_) => match self
                    .job
                    .follow_events(self.after.as_deref(), self.signal.as_ref())
                {
                    Ok(values) => self.values = values,
                    Err(error) => return Some(Err(error)),
                },
            }
        };
        let events = items(member(&page, "events").unwrap_or_default());
        if let Some(last) = events.last() {
            self.after = field(last, "cursor");
        }
        Some(Ok(events.into_iter().map(str::to_owned).collect()))
    }
}

impl<'a> Parts<'a> {
    /// Goes on when parts are replaced. The function gets the number of those that still count.
    pub fn on_rewind(mut self, rewind: impl FnMut(usize) + Send + 'a) -> Parts<'a> {
        self.on_rewind = Some(Box::new(rewind));
        self
    }
}

impl Iterator for Parts<'_> {
    type Item = Result<Part, Error>;

    fn next(&mut self) -> Option<Result<Part, Error>> {
        loop {
            let pages = self.pages.as_mut()?;
            let Some(event) = self.events.pop_front() else {
                match pages.next()? {
                    Ok(events) => self.events.extend(events),
                    Err(error) => return Some(Err(error)),
                }
                continue;
            };
            let index = number_of(&event, "index") as usize;
            if member(&event, "kind") != Some("\"rewind\"") {
                let (value, cursor) = (
                    value_of(&event, "value"),
                    field(&event, "cursor").unwrap_or_default(),
                );
                return Some(Ok(Part {
                    index,
                    value,
                    cursor,
                }));
            }
            let Some(rewind) = &mut self.on_rewind else {
                self.pages = None;
                let message = format!("a later attempt has replaced the parts from number {index} on; read them again, or use on_rewind");
                return Some(Err(Error::new("JOB_REWOUND", &message)));
            };
            rewind(index);
        }
    }
}

/// A missing value, which is undefined in TypeScript, is null.
pub(crate) fn value_of(json: &str, name: &str) -> String {
    member(json, name).unwrap_or("null").to_owned()
}

pub(crate) fn number_of(json: &str, name: &str) -> u64 {
    member(json, name)
        .and_then(|number| number.parse().ok())
        .unwrap_or_default()
}
