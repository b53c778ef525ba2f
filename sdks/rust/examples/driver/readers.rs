//! The commands of readers, and their handler.

use crate::{Driver, Shared};
use myelin::{field, member, Agent, Error, Message, Operation};
use std::sync::Weak;
use std::time::Duration;

impl Driver {
    pub fn open_reader(&mut self, words: &[&str]) -> Result<(), Error> {
        let (agent, source, options) = (self.agent.as_ref().expect("an agent"), words[1], words[2]);
        let (shared, asking) = (self.shared.clone(), std::sync::Arc::downgrade(agent));
        let handler = move |message: &Message| take(message, &shared, &asking);
        let reader = match words[0] {
            "group" => agent.group_inbox(source, options, handler)?,
            "topic" => agent.topic_inbox(source, options, handler)?,
            _ => {
                let options = format!("{{\"types\":[\"{source}\"],{}", &options[1..]);
                let handler = move |message: &Message| handler(message).map(|()| Vec::new());
                let listener = agent.listen(Operation::Inbox, "", &options, handler)?;
                self.listeners.insert(source.to_owned(), listener);
                return Ok(());
            }
        };
        self.readers.insert(source.to_owned(), reader);
        Ok(())
    }
}

fn take(message: &Message, shared: &Shared, agent: &Weak<Agent>) -> Result<(), Error> {
    let of = |json: &str, name| field(json, name).unwrap_or_default();
    let (details, text) = (&message.details, String::from_utf8_lossy(&message.payload));
    let gap =
        member(details, "gap").map(|gap| format!(" {}={}", of(gap, "reason"), of(gap, "count")));
    let origin = field(details, "id").map_or(of(details, "topic"), |_| "id".to_owned());
    let (cursor, attempts) = (of(details, "cursor"), of(details, "attempts"));
    let gap = gap.unwrap_or_default();
    shared.note(
        &origin,
        &format!("{text} cursor={cursor} attempts={attempts}{gap}"),
    );
    match &*text {
        "refuse" => Err(Error::refused("not today")),
        "break" => {
            let agent = agent.upgrade().expect("an agent");
            agent.request("peer", "refuse", &[], None).map(drop)
        }
        "panic" => panic!("as the case asks"),
        "later" if !std::mem::replace(&mut *shared.has_stumbled.lock().unwrap(), true) => {
            Err(Error::released(Duration::from_secs(3)))
        }
        "hold" => {
            let is_released = shared.is_released.lock().unwrap();
            drop(
                shared
                    .released
                    .wait_while(is_released, |is_released| !*is_released),
            );
            Ok(())
        }
        _ => Ok(()),
    }
}
