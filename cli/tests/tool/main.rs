//! The tests of the tool. They are one program, so that what they share is compiled once.

mod common;

mod advise;
mod advise_forecast;
mod advise_heap;
mod advise_input;
mod advise_live;
mod advise_packed;
mod advise_period;
mod advise_quota;
mod advise_replay;
mod advise_restart;
mod advise_settings;
mod advise_streams;
mod advise_summary;
mod advise_times;
mod advise_transactional_ids;
mod completions;
mod damaged_segment;
mod docs;
mod heap_vectors;
mod install;
mod interrupted_swap;
mod log_directory;
mod man;
mod odd_batches;
mod packed_chain;
mod packed_file;
mod replay;
mod replay_under_way;
mod segment_source;
mod simulation;
mod size;
mod tables;
mod trace_names;
mod transaction_log;
