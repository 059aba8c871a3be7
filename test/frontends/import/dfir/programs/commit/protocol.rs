#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Message {
    Order { xid: u32, quantity: i64 },
    Prepare { xid: u32, quantity: i64 },
    Ballot { xid: u32, agrees: bool },
    Outcome { xid: u32, verdict: Verdict },
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Verdict {
    Commit,
    Abort,
}

pub const STOCK: i64 = 50;
