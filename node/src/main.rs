//! The `rakit` command.

/// jemalloc returns freed memory to the system in the background, and RocksDB's arena allocations do not fragment its
/// heap.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> std::process::ExitCode {
    node::run()
}
