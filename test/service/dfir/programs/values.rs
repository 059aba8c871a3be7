//! The `extern` functions of `values.ir`.

use crate::functions::{Externs, Implementation};
use compart_flow::*;

impl Externs for Implementation {
    fn scramble(x: i64, text: &Text) -> Result<(i64, List<Text>), String> {
        match x {
            0 => Err("zero".into()),
            _ => Ok((x * 7, List::of([text.clone(), "y".into()]))),
        }
    }

    /// The result is no member if `x` is 3 or more.
    fn owner(x: i64) -> Result<Id, String> {
        Ok(Id(x.unsigned_abs() as u32))
    }
}
