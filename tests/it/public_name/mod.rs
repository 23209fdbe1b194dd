//! Nodes that serve the public name themselves, on the `https` and `http` listeners.

mod certificate;
mod failover;
mod machines;
mod origin;

fn setting(key: &str, value: impl std::fmt::Display) -> (String, String) {
    (format!("RAKIT_{key}"), value.to_string())
}
