//! Reads keys that crashed clients have left locked, as a user who may only read the prefix "bank/".
//!
//!     interop-rust-reader PD_ADDRESS CA CERT KEY KEY=VALUE...
//!
//! An empty VALUE means that the key must not exist. Prints `ok KEY` or `FAIL KEY: reason` for each key.
use interop_rust::{equal, Outcome};
use tikv_client::transaction::ResolveLocksOptions;
use tikv_client::{Config, TransactionClient, TransactionOptions};

#[tokio::main]
async fn main() {
    let args: Vec<String> = std::env::args().collect();
    let config = Config::default().with_security(&args[2], &args[3], &args[4]);
    let client = TransactionClient::new_with_config(vec![args[1].clone()], config).await.expect("connect");
    report("clean-up-async-commits", clean_up(&client).await);
    for arg in &args[5..] {
        let parts: Vec<&str> = arg.splitn(2, '=').collect();
        report(parts[0], expect(&client, parts[0], parts[1]).await);
    }
}

fn report(name: &str, outcome: Outcome) {
    match outcome {
        Ok(()) => println!("ok {name}"),
        Err(failure) => println!("FAIL {name}: {}", failure.0),
    }
}

/// This client decides an async commit only here, never during a read.
async fn clean_up(client: &TransactionClient) -> Outcome {
    let now = client.current_timestamp().await?;
    let options = ResolveLocksOptions { async_commit_only: true, ..Default::default() };
    client.cleanup_locks("bank/".to_owned().."bank0".to_owned(), &now, options).await?;
    Ok(())
}

async fn expect(client: &TransactionClient, key: &str, want: &str) -> Outcome {
    let mut snapshot = client.snapshot(client.current_timestamp().await?, TransactionOptions::new_optimistic());
    let got = snapshot.get(key.to_owned()).await?.unwrap_or_default();
    equal(key, String::from_utf8_lossy(&got).as_ref(), want)
}
