//! Checked arithmetic on integers of magnitude below 2^53
//! (docs/reference/language.md#partial-operations).

use crate::context::Undefined;

const MAX: i64 = (1 << 53) - 1;

#[inline]
pub fn is_valid(value: i64) -> bool {
    (-MAX..=MAX).contains(&value)
}

#[inline]
pub(crate) fn exact(value: i128) -> Result<i64, Undefined> {
    let value = i64::try_from(value).ok().filter(|value| is_valid(*value));
    value.ok_or_else(|| Undefined::expression("an integer exceeds 2^53"))
}

#[inline]
pub fn add(a: i64, b: i64) -> Result<i64, Undefined> {
    exact((a + b).into())
}

#[inline]
pub fn sub(a: i64, b: i64) -> Result<i64, Undefined> {
    exact((a - b).into())
}

#[inline]
pub fn mul(a: i64, b: i64) -> Result<i64, Undefined> {
    exact(i128::from(a) * i128::from(b))
}

/// Divides and rounds down.
#[inline]
pub fn div(a: i64, b: i64) -> Result<i64, Undefined> {
    Ok((a - rem(a, b)?) / b)
}

/// The remainder of `div`, which has the sign of the divisor.
#[inline]
pub fn rem(a: i64, b: i64) -> Result<i64, Undefined> {
    let rest = a.checked_rem(b).ok_or_else(|| Undefined::expression("division by zero"))?;
    Ok(if rest != 0 && (rest < 0) != (b < 0) { rest + b } else { rest })
}
