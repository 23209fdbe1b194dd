//! The number of the result pages' layout, which the site states and the verifier reads.

/// Each page states this number as `data-layout` in its `body` tag. That attribute keeps its name and place in all
/// layouts. The verifier compares only pages with this number, and gives a notice for all others.
///
/// Raise it, once for a release, if the previous release's verifier would find a fault in an honest page. A changed
/// wording, order or markup of a region's page can cause that, and so can a changed short name or colour. The verifier
/// of release 0.5.0 reads no number, so a raise does not keep it from reporting such a fault.
pub const PAGE_LAYOUT: u32 = 1;
