//! Failure handling and reporting, shared by the test programs.
pub mod pd_http;

use std::fmt::{Debug, Display};
use std::future::Future;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const CASE_LIMIT: Duration = Duration::from_secs(90);

/// A description of a failure.
#[derive(Debug)]
pub struct Failure(pub String);

impl<E: std::error::Error> From<E> for Failure {
    fn from(error: E) -> Self {
        Failure(error.to_string())
    }
}

pub type Outcome = Result<(), Failure>;

pub fn wrong<T>(text: impl Display) -> Result<T, Failure> {
    Err(Failure(text.to_string()))
}

pub fn equal<T: PartialEq + Debug>(what: impl Display, got: T, want: T) -> Outcome {
    if got == want {
        return Ok(());
    }
    let clip = |value: T| format!("{value:?}").chars().take(200).collect::<String>();
    wrong(format!("{what}: got {}, want {}", clip(got), clip(want)))
}

/// Expects an error that contains `part`.
pub fn refused<T>(what: &str, result: tikv_client::Result<T>, part: &str) -> Outcome {
    match result {
        Ok(_) => wrong(format!("{what}: no error, want one with {part:?}")),
        Err(error) if says(&error, part) => Ok(()),
        Err(error) => wrong(format!("{what}: error {error:?}, want one with {part:?}")),
    }
}

/// The client's errors are nested, and their debug form includes every level.
pub fn says(error: &tikv_client::Error, part: &str) -> bool {
    format!("{error} {error:?}").contains(part)
}

/// The prefix of every key of a case, which isolates cases from each other.
pub fn prefix(suite: &str, case: &str) -> String {
    let nanos = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos());
    format!("{suite}/{case}/{nanos}/")
}

/// As in TiKV, a killed store loses its in-memory locks, and this client soon exhausts its retries.
/// The case is then restarted, but a wrong read fails it immediately.
const ATTEMPTS_WHEN_HURT: usize = 6;
/// Some calls need every store, so they must fall between two kills.
const PAUSE_WHEN_HURT: Duration = Duration::from_millis(1500);

/// Prints the result of a case and returns whether it passed.
pub async fn report<F: Future<Output = Outcome>>(name: &str, case: impl Fn() -> F) -> bool {
    let attempts = if std::env::var("INTEROP_HURT").is_ok() { ATTEMPTS_WHEN_HURT } else { 1 };
    let late = || Failure(format!("timed out after {} s", CASE_LIMIT.as_secs()));
    let mut reason = String::new();
    for _ in 0..attempts {
        match tokio::time::timeout(CASE_LIMIT, case()).await.unwrap_or_else(|_| Err(late())) {
            Ok(()) => {
                println!("ok {name}");
                return true;
            }
            Err(Failure(text)) => reason = text,
        }
        if reason.contains(": got ") {
            break;
        }
        if attempts > 1 {
            tokio::time::sleep(PAUSE_WHEN_HURT).await;
        }
    }
    println!("FAIL {name}: {}", reason.replace('\n', " "));
    false
}
