//! The programs under examples/, compiled by examples/Makefile with warnings as errors, and run.

mod balancer;
mod calls;
mod docs;
mod gateway;
mod limit_series;
mod login_guard;
mod tenant_metrics;
mod text_format;
