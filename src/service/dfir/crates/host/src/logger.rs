//! The structured log of a node: one JSON object per line on standard error.

use crate::clock::wall_clock_ms;
use serde_json::{Value, json};
use std::io::Write;

/// The limit on warnings, so that hostile peers cannot fill the disk.
const WARNINGS_PER_SECOND: u32 = 20;

pub struct Logger {
    node: String,
    /// The current second since 1970, and the number of its warnings.
    second: u64,
    warnings: u32,
}

impl Logger {
    pub fn new(node: &str) -> Logger {
        Logger { node: node.into(), second: 0, warnings: 0 }
    }

    pub fn info(&self, fields: Value, message: &str) {
        self.write("info", fields, message);
    }

    pub fn warn(&mut self, fields: Value, message: &str) {
        let second = wall_clock_ms() as u64 / 1000;
        if second != self.second {
            (self.second, self.warnings) = (second, 0);
        }
        self.warnings += 1;
        if self.warnings <= WARNINGS_PER_SECOND {
            self.write("warn", fields, message);
        }
    }

    pub fn error(&self, fields: Value, message: &str) {
        self.write("error", fields, message);
    }

    fn write(&self, level: &str, fields: Value, message: &str) {
        let (time, node, pid) =
            (iso_time(wall_clock_ms() as u64), json!(self.node), std::process::id());
        let mut line = format!(r#"{{"level":"{level}","time":"{time}","node":{node},"pid":{pid}"#);
        for (name, value) in fields.as_object().into_iter().flatten() {
            line += &format!(r#","{name}":{value}"#);
        }
        line += &format!(",\"msg\":{}}}\n", json!(message));
        // A full disk or a closed pipe must not stop the node.
        let _ = std::io::stderr().write_all(line.as_bytes());
    }
}

/// Formats milliseconds since 1970 as in `2026-12-27T04:46:12.000Z`.
pub fn iso_time(ms: u64) -> String {
    let (mut year, mut month, mut day) = (1970, 1, ms / 86_400_000);
    loop {
        let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
        let length = match month {
            2 => 28 + u64::from(is_leap),
            4 | 6 | 9 | 11 => 30,
            _ => 31,
        };
        if day < length {
            break;
        }
        (year, month, day) = (year + month / 12, month % 12 + 1, day - length);
    }
    let (hour, minute, second) = (ms / 3_600_000 % 24, ms / 60_000 % 60, ms / 1000 % 60);
    format!("{year}-{month:02}-{:02}T{hour:02}:{minute:02}:{second:02}.{:03}Z", day + 1, ms % 1000)
}

#[test]
fn times_follow_the_calendar() {
    assert_eq!(iso_time(0), "1970-01-01T00:00:00.000Z");
    assert_eq!(iso_time(1_709_251_199_999), "2024-02-29T23:59:59.999Z");
    assert_eq!(iso_time(1_735_689_600_000), "2025-01-01T00:00:00.000Z");
}
