//! A node's memory stays bounded under any fault.

use super::Violation;

/// Resident memory limit for a node in a chaos run, where the data set is small. It is twice the sum of the node's
/// cache and buffer limits. A node uses about 110 MiB in a 30-second run.
pub const RESIDENT_KIB_MAX: u64 = 768 * 1024;

pub fn check(node: u64, resident_kib: u64) -> Option<Violation> {
    let mib = |kib: u64| kib / 1024;
    (resident_kib > RESIDENT_KIB_MAX).then(|| {
        format!("node {node} holds {} MiB, must be at most {}", mib(resident_kib), mib(RESIDENT_KIB_MAX))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_above_limit_is_detected() {
        assert_eq!(check(1, RESIDENT_KIB_MAX), None);
        assert!(check(1, RESIDENT_KIB_MAX + 1).is_some());
    }
}
