//! The results of a region as JSON shows them.

use api_contract::dto::results::ResultsPage;
use tally::contest::Contest;
use tally::region::RegionCode;

use crate::ports::{ReadError, StateView};
use crate::standing::{Outlet, Standing};

/// A region's [`Standing`] as a wire type; `None` if there is no such region or the contest is not held there.
pub fn read(
    view: &dyn StateView,
    outlet: Outlet,
    contest: &Contest,
    code: RegionCode,
) -> Result<Option<ResultsPage>, ReadError> {
    Ok(Standing::read(view, outlet, contest, code)?.map(Standing::into_page))
}
