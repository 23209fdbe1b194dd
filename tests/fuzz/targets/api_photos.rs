//! Fuzz target for `api_desk::intake::fuzzing::photos`, which documents the input and the invariants.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    if !is_slow(data) {
        api_desk::intake::fuzzing::photos(data);
    }
});

/// Whether to skip a picture as too slow. Under the sanitizer, re-encoding takes 5 s per megapixel, and a large picture
/// reaches no new code. Pictures above the upload limit of 40 megapixels are not skipped, because they must be refused
/// at once.
fn is_slow(data: &[u8]) -> bool {
    let reader = image::ImageReader::new(std::io::Cursor::new(data)).with_guessed_format();
    let size = reader.ok().and_then(|reader| reader.into_dimensions().ok());
    size.is_some_and(|(width, height)| {
        (1_000_000..=40_000_000).contains(&(u64::from(width) * u64::from(height)))
    })
}
