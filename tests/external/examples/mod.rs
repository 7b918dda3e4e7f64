//! The programs under examples/, compiled by examples/Makefile with warnings as errors, and run.

mod balancer;
mod docs;
mod gateway;
mod tenant_metrics;
