//! What the operator has told the tool.

pub mod arguments;
pub mod broker;
pub mod principals;
mod server_properties;
