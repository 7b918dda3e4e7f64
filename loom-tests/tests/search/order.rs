//! Searches for an order of all steps that agrees with real time, and in which the model gives the
//! engine's answers. This is the test for linearizability of Wing and Gong, with Lowe's cache.

use crate::model::{Answer, Model, Step};
use std::collections::HashSet;

/// A step with the engine's answer, and the moments at which its call began and ended.
#[derive(Clone, Copy, Debug)]
pub struct Event {
    pub began: u64,
    pub ended: u64,
    pub step: Step,
    pub answer: Answer,
}

/// Each thread's events must stand in the order of its calls.
pub fn exists(model: Model, threads: &[Vec<Event>]) -> bool {
    let mut seen = HashSet::new();
    let mut open = vec![(model, vec![0; threads.len()])];
    while let Some((model, done)) = open.pop() {
        let next = |thread: usize| threads[thread].get(done[thread]);
        let Some(first_end) = (0..threads.len()).filter_map(next).map(|event| event.ended).min() else {
            return true;
        };
        for thread in 0..threads.len() {
            let Some(event) = next(thread).filter(|event| event.began < first_end) else { continue };
            let mut model = model.clone();
            let mut done = done.clone();
            done[thread] += 1;
            if model.answer(event.step) == event.answer && seen.insert((model.clone(), done.clone())) {
                open.push((model, done));
            }
        }
    }
    false
}

#[test]
fn a_key_is_known_only_once_the_call_that_admits_it_has_begun() {
    let track = |began, ended, answer| vec![Event { began, ended, step: Step::Track(7), answer }];
    let fits = |other| exists(Model::new(None, None), &[track(2, 4, Answer::Admitted), other]);
    assert!(fits(track(0, 3, Answer::Known)));
    assert!(!fits(track(0, 1, Answer::Known)));
    assert!(!fits(track(0, 3, Answer::Admitted)));
}
