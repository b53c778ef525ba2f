//! The commands that cancel, stream and run jobs.

use crate::{describe, payload, Shared};
use myelin::{field, items, Agent, Answering, Error, Job, Message, RunningJob, Signal, Worker};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

#[derive(Default)]
pub struct Opened {
    asked: Option<(Signal, JoinHandle<Result<Message, Error>>)>,
    values: Option<Box<dyn Iterator<Item = Result<String, Error>>>>,
    job: Option<Job>,
    typed: crate::typed::Typed,
    pub worker: Option<Worker>,
}

impl Opened {
    pub fn run<'a>(
        &mut self,
        agent: &Arc<Agent>,
        name: &str,
        words: &dyn Fn(usize) -> Vec<&'a str>,
        shared: &Arc<Shared>,
    ) -> Result<String, Error> {
        let (one, two, shared) = (words(1), words(2), shared.clone());
        let tell = |answer: Message| format!("{} {}", answer.kind, describe(&answer.payload));
        match name {
            "ask" => {
                let (agent, signal) = (agent.clone(), Signal::new());
                let (peer, kind, text, cancelling) = (
                    two[0].to_owned(),
                    two[1].to_owned(),
                    payload(two[2]),
                    signal.clone(),
                );
                let asking = move || agent.request_with(&peer, &kind, &text, "", Some(&signal));
                self.asked = Some((cancelling, std::thread::spawn(asking)));
            }
            "cancel" => {
                let (signal, asking) = self.asked.take().expect("a request");
                signal.cancel();
                match asking.join().expect("no panic") {
                    Err(error) if error.code == "SESSION_REQUEST_CANCELLED" => {}
                    other => return other.map(tell),
                }
            }
            "ask-stream" => {
                let answers = agent.request_stream(two[0], two[1], &payload(two[2]), "", None)?;
                self.values = Some(Box::new(answers.map(move |answer| answer.map(tell))));
            }
            "follow" => self.values = Some(Box::new(agent.follow(one[0], one[1], None)?)),
            "part" => {
                return self
                    .values
                    .as_mut()
                    .expect("values")
                    .next()
                    .unwrap_or(Ok("end".into()))
            }
            "typed" => {
                return self
                    .typed
                    .run(agent, &Vec::from_iter(words(0)[0].split(' ')))
            }
            "stop" => self.values = None,
            "anycast" => {
                return agent
                    .anycast(two[0], two[1], &payload(two[2]), "", None)
                    .map(tell)
            }
            "submit" => {
                return Ok(self
                    .job
                    .insert(agent.submit(two[0], two[2], two[1])?)
                    .id
                    .clone())
            }
            "job" => return Ok(self.job.insert(agent.job(two[0], two[1])?).queue.clone()),
            "work" => {
                self.worker = Some(agent.work(two[0], two[1], move |job| work(job, &shared))?)
            }
            "drain" => {
                let limit = Duration::from_millis(one[0].parse().expect("a number"));
                self.worker.take().expect("a worker").drain(limit)?
            }
            _ => return self.use_job(name, one[0], shared),
        }
        Ok(String::new())
    }

    fn use_job(&mut self, name: &str, word: &str, shared: Arc<Shared>) -> Result<String, Error> {
        let job = self.job.as_ref().expect("a job");
        match name {
            "job-result" => job.result(None),
            "job-cancel" => Ok(job.cancel()?.to_string()),
            "job-status" => {
                let status = job.status()?;
                Ok(["state", "attempt"]
                    .map(|name| field(&status, name).unwrap_or_default())
                    .join(" "))
            }
            _ => {
                let mut parts = job.parts(None)?;
                if word == "rewinding" {
                    parts = parts.on_rewind(move |index| shared.note("rewind", &index.to_string()));
                }
                self.values = Some(Box::new(parts.map(|part| Ok(part?.value))));
                Ok(String::new())
            }
        }
    }
}

/// Answers with the words of a message.
pub fn produce(message: &Message, answering: &Answering, shared: &Shared) -> Result<(), Error> {
    for word in String::from_utf8_lossy(&message.payload).split_whitespace() {
        match word {
            "refuse" => return Err(Error::refused("not today")),
            "break" => return Err(Error::failed("a secret of the program")),
            "flood" => {
                while answering.send(&payload("*10000")).is_ok() {}
                shared.await_cancellation(&answering.signal)?
            }
            _ => answering.send(&payload(word))?,
        }
    }
    Ok(())
}

/// Takes the steps of a job, from its checkpoint on.
fn work(job: &RunningJob, shared: &Shared) -> Result<String, Error> {
    let start = job
        .checkpoint
        .as_ref()
        .map_or(0, |saved| saved.parse().expect("a number"));
    for (at, step) in items(&job.input).into_iter().enumerate().skip(start) {
        match step.trim_matches('"') {
            "refuse" => return Err(Error::refused("not today")),
            "break" => return Err(Error::failed("it broke")),
            // A panic, but without its message.
            "stumble" if job.attempt == 1 => std::panic::resume_unwind(Box::new(())),
            "stumble" => {}
            "save" => job.save(&(at + 1).to_string())?,
            "wait" => {
                shared.note(&field(&job.details, "queue").unwrap_or_default(), "wait");
                shared.await_cancellation(&job.signal)?
            }
            _ => job.send(step)?,
        }
    }
    Ok(format!("[{},{start}]", job.attempt))
}
