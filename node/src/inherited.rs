//! Socket activation (`sd_listen_fds(3)`). The ports stay open during a restart, so clients wait and are served by the
//! next process.
//!
//! Invariant: the node either uses each inherited socket or reports it in an error. Sockets are identified by name,
//! never by position.

use std::collections::BTreeMap;
use std::net::{SocketAddr, TcpListener};

use listenfd::ListenFd;
use node_setup::failure::Failure;
use node_setup::text;

/// Environment variable with the socket names, separated by `:`.
const NAMES_VARIABLE: &str = "LISTEN_FDNAMES";
const NAMES: [&str; 4] = ["public", "officer", "peer", "ops"];

/// The sockets by name.
#[derive(Debug, Default)]
pub struct InheritedSockets(BTreeMap<String, Vec<TcpListener>>);

impl InheritedSockets {
    /// Takes the sockets passed to this process. Empty without a service manager.
    pub fn take() -> Result<Self, Failure> {
        let names = std::env::var(NAMES_VARIABLE).unwrap_or_default();
        let mut passed = ListenFd::from_env();
        let mut names = names.split(':');
        let mut sockets: BTreeMap<String, Vec<TcpListener>> = BTreeMap::new();
        for position in 0..passed.len() {
            let name = names
                .next()
                .filter(|name| NAMES.contains(name))
                .ok_or_else(|| unnamed_socket_error(position))?;
            let listener =
                passed.take_tcp_listener(position).ok().flatten().ok_or_else(|| not_listening_error(name))?;
            listener.set_nonblocking(true).map_err(|_| not_listening_error(name))?;
            sockets.entry(name.to_owned()).or_default().push(listener);
        }
        Ok(Self(sockets))
    }

    /// Takes the inherited socket with this name, if there is one. Fails if several sockets have the name.
    pub fn one(&mut self, name: &str, configured: SocketAddr) -> Result<Option<TcpListener>, Failure> {
        let mut found = self.0.remove(name).unwrap_or_default();
        let listener = found.pop();
        if !found.is_empty() {
            return Err(Failure::precondition(text!(
                "lebih dari satu soket bernama {name} diberikan; hanya public boleh beberapa",
                "more than one socket named {name} was passed; only public may have several"
            )));
        }
        if let Some(listener) = &listener {
            warn_if_port_differs(name, listener, configured);
        }
        Ok(listener)
    }

    /// Fails if an inherited socket was never taken. Clients that connect to such a socket would wait indefinitely.
    pub fn end(self) -> Result<(), Failure> {
        let Some(name) = self.0.into_keys().next() else { return Ok(()) };
        Err(Failure::precondition(text!(
            "soket {name} dari pengelola layanan tidak dipakai simpul ini; hapus unit soketnya (simpul tepi tidak punya officer)",
            "the service manager's socket {name} is not used by this node; remove its socket unit (an edge has no officer)"
        )))
    }

    /// Takes all inherited sockets with this name. If there are fewer sockets than `threads`, the first socket is
    /// cloned for the remaining threads.
    pub fn shared(
        &mut self,
        name: &str,
        configured: SocketAddr,
        threads: usize,
    ) -> Result<Option<Vec<TcpListener>>, Failure> {
        let Some(mut found) = self.0.remove(name) else { return Ok(None) };
        let Some(first) = found.first() else { return Ok(None) };
        warn_if_port_differs(name, first, configured);
        let shared = (found.len()..threads).map(|_| first.try_clone()).collect::<Result<Vec<_>, _>>();
        found.extend(shared.map_err(|_| not_listening_error(name))?);
        Ok(Some(found))
    }
}

/// Warns if the inherited socket's port differs from the configured port. The node uses the socket anyway.
fn warn_if_port_differs(name: &str, listener: &TcpListener, configured: SocketAddr) {
    if let Ok(bound) = listener.local_addr()
        && bound.port() != configured.port()
    {
        tracing::warn!(name, %bound, %configured, "using the service manager's socket, although the settings name another port");
    }
}

fn unnamed_socket_error(position: usize) -> Failure {
    let number = position + 1;
    let names = NAMES.join(", ");
    Failure::precondition(text!(
        "soket ke-{number} dari pengelola layanan tidak bernama {names}; beri FileDescriptorName di unit soketnya",
        "socket {number} of the service manager is not named one of {names}; set FileDescriptorName in its socket unit"
    ))
}

fn not_listening_error(name: &str) -> Failure {
    Failure::precondition(text!(
        "soket {name} dari pengelola layanan bukan soket TCP yang mendengarkan; periksa ListenStream di unit soketnya",
        "the service manager's socket {name} is no listening TCP socket; check ListenStream in its socket unit"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listener() -> TcpListener {
        TcpListener::bind("127.0.0.1:0").expect("bound")
    }

    #[test]
    fn public_threads_share_all_inherited_sockets() {
        let listeners = vec![listener(), listener()];
        let address = listeners[0].local_addr().expect("bound");
        let mut passed = InheritedSockets([("public".to_owned(), listeners)].into());
        assert_eq!(passed.shared("public", address, 1).expect("taken").expect("passed").len(), 2);
        assert!(passed.shared("public", address, 1).expect("none").is_none());
        let mut passed = InheritedSockets([("public".to_owned(), vec![listener()])].into());
        let shared = passed.shared("public", address, 3).expect("taken").expect("passed");
        assert_eq!(shared.len(), 3);
        let first = shared[0].local_addr().expect("bound");
        assert!(shared.iter().all(|socket| socket.local_addr().expect("bound") == first));
    }

    #[test]
    fn two_inherited_officer_sockets_are_refused() {
        let address = listener().local_addr().expect("bound");
        let mut passed = InheritedSockets([("officer".to_owned(), vec![listener(), listener()])].into());
        assert!(passed.one("officer", address).is_err());
        assert!(InheritedSockets::default().one("peer", address).expect("none").is_none());
    }

    #[test]
    fn unused_inherited_socket_is_refused() {
        assert!(InheritedSockets::default().end().is_ok());
        let passed = InheritedSockets([("officer".to_owned(), vec![listener()])].into());
        assert!(passed.end().expect_err("left over").text.contains("officer"));
    }
}
