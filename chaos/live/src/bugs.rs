//! Bugs injected into the node processes, to test that the checkers detect them.
//!
//! Invariant: the program under test is the shipped binary. Bugs are injected through `LD_PRELOAD`.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use kit::node::Node;
use kit::write_file;

use super::{RunError, harness};
use crate::doctor::run;

#[derive(Clone, Copy, Debug, Eq, PartialEq, clap::ValueEnum)]
pub enum InjectedBug {
    /// Every flush reports success and does nothing.
    NoFlush,
    /// Lets the harness hang flushes and skew the clock. Two files control this, and their paths are in environment
    /// variables. Flushes hang while the first file exists. The second file holds a clock offset in seconds.
    #[value(skip)]
    Machine,
}

/// Environment variable that names a control file. While that file exists, the node's flushes hang.
const HANG_VARIABLE: &str = "RAKIT_CHAOS_HANG";
/// Environment variable that names a control file. That file holds the node's clock offset as eight bytes,
/// little-endian.
const CLOCK_VARIABLE: &str = "RAKIT_CHAOS_CLOCK";

// The source of a preloaded library that can block flushes. Freezing the file system would block them too, but a
// process that waits for a frozen file system cannot be killed.
const MACHINE: &str = "#define _GNU_SOURCE
#include <dlfcn.h>
#include <endian.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static volatile unsigned long *ahead;
static int (*real)(clockid_t, struct timespec *);
__attribute__((constructor)) static void open_clock(void) {
    const char *name = getenv(\"RAKIT_CHAOS_CLOCK\");
    int file = name ? open(name, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return;
    void *page = mmap(0, sizeof *ahead, PROT_READ, MAP_SHARED, file, 0);
    if (page != MAP_FAILED) ahead = page;
    close(file);
}
int clock_gettime(clockid_t clock, struct timespec *now) {
    if (!real) real = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, \"clock_gettime\");
    int result = real(clock, now);
    if (result == 0 && clock == CLOCK_REALTIME && ahead) now->tv_sec += (long)le64toh(*ahead);
    return result;
}
static void wait_while_hung(void) {
    const char *file = getenv(\"RAKIT_CHAOS_HANG\");
    while (file && access(file, F_OK) == 0) usleep(2000);
}
int fsync(int file) { wait_while_hung(); return (int)syscall(SYS_fsync, file); }
int fdatasync(int file) { wait_while_hung(); return (int)syscall(SYS_fdatasync, file); }
";

const NO_FLUSH: &str = "#define _GNU_SOURCE
#include <sys/types.h>
int fsync(int file) { (void)file; return 0; }
int fdatasync(int file) { (void)file; return 0; }
int syncfs(int file) { (void)file; return 0; }
void sync(void) {}
int sync_file_range(int file, off_t offset, off_t bytes, unsigned int flags) {
    (void)file; (void)offset; (void)bytes; (void)flags;
    return 0;
}
";

impl InjectedBug {
    /// Compiles the library that injects this bug.
    pub(super) fn library(self, folder: &Path) -> Result<PathBuf, RunError> {
        let text = match self {
            Self::NoFlush => NO_FLUSH,
            Self::Machine => MACHINE,
        };
        let (source, library) = (folder.join("preload.c"), folder.join("preload.so"));
        write_file(&source, text).map_err(harness)?;
        let (from, to) = (source.display().to_string(), library.display().to_string());
        run("cc", &["-shared", "-fPIC", "-o", &to, &from]).map_err(harness)?;
        Ok(library)
    }
}

/// Makes a node load the library from its next start on.
pub(super) fn preload(node: &mut Node, library: &Path) {
    let files = [
        ("LD_PRELOAD", library.to_owned()),
        (HANG_VARIABLE, hang_file(node)),
        (CLOCK_VARIABLE, clock_file(node)),
    ];
    node.environment.extend(files.map(|(name, file)| (name.to_owned(), file.display().to_string())));
}

/// While this file exists, the node's flushes hang.
pub(super) fn hang_file(node: &Node) -> PathBuf {
    node.log.with_extension("hang")
}

fn clock_file(node: &Node) -> PathBuf {
    node.log.with_extension("clock")
}

/// Offsets the node's clock by `seconds`. The offset file is overwritten in place, because the node has it
/// memory-mapped.
pub(super) fn set_clock(node: &Node, seconds: i64) -> Result<(), RunError> {
    let file = File::options().create(true).truncate(false).write(true).open(clock_file(node));
    file.and_then(|file| file.write_all_at(&seconds.to_le_bytes(), 0)).map_err(harness)
}
