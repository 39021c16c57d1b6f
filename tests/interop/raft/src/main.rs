//! One node of raft-rs, TiKV's Raft library, driven over stdin and stdout. It reads one command per line, and then
//! prints one line per effect, followed by a dot.
use prost::Message as _;
use raft::eraftpb::{ConfState, Entry, Message, Snapshot};
use raft::storage::MemStorage;
use raft::{Config, RawNode, SnapshotStatus, StateRole};
use std::io::{self, BufRead, Write};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02X}")).collect()
}

fn unhex(text: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&text[at..at + 2], 16).unwrap();
    (0..text.len()).step_by(2).map(byte).collect()
}

fn send(out: &mut impl Write, messages: &[Message]) {
    for message in messages {
        writeln!(out, "send {}", hex(&message.encode_to_vec())).unwrap();
    }
}

fn apply(out: &mut impl Write, entries: &[Entry]) {
    for entry in entries {
        writeln!(out, "apply {} {} {}", entry.index, entry.term, hex(&entry.data)).unwrap();
    }
}

fn work(node: &mut RawNode<MemStorage>, out: &mut impl Write) {
    while node.has_ready() {
        let mut ready = node.ready();
        let store = node.raft.raft_log.store.clone();
        send(out, &ready.take_messages());
        for read in ready.take_read_states() {
            writeln!(out, "read {} {}", read.index, hex(&read.request_ctx)).unwrap();
        }
        if *ready.snapshot() != Snapshot::default() {
            writeln!(out, "snapshot {}", ready.snapshot().get_metadata().index).unwrap();
            store.wl().apply_snapshot(ready.snapshot().clone()).unwrap();
        }
        apply(out, &ready.take_committed_entries());
        store.wl().append(ready.entries()).unwrap();
        if let Some(state) = ready.hs() {
            store.wl().set_hardstate(state.clone());
        }
        send(out, &ready.take_persisted_messages());
        let mut light = node.advance(ready);
        if let Some(commit) = light.commit_index() {
            store.wl().mut_hard_state().set_commit(commit);
        }
        send(out, &light.take_messages());
        apply(out, &light.take_committed_entries());
        node.advance_apply();
    }
}

fn main() {
    let args: Vec<String> = std::env::args().collect();
    let voters: Vec<u64> = args[2].split(',').map(|id| id.parse().unwrap()).collect();
    let storage = MemStorage::new_with_conf_state(ConfState::from((voters, vec![])));
    let config = Config {
        id: args[1].parse().unwrap(),
        election_tick: 10,
        heartbeat_tick: 2,
        pre_vote: true,
        check_quorum: true,
        max_size_per_msg: 1 << 20,
        batch_append: true,
        skip_bcast_commit: true,
        ..Default::default()
    };
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let mut node = RawNode::new(&config, storage, &logger).unwrap();
    for line in io::stdin().lock().lines() {
        let line = line.unwrap();
        let (command, argument) = line.split_once(' ').unwrap_or((&line, ""));
        let mut out = io::stdout().lock();
        // Rejected messages are dropped, as on a network.
        match command {
            "tick" => drop(node.tick()),
            "step" => drop(node.step(Message::decode(&unhex(argument)[..]).unwrap())),
            "propose" => drop(node.propose(vec![], unhex(argument))),
            "read" => node.read_index(unhex(argument)),
            "transfer" => node.transfer_leader(argument.parse().unwrap()),
            "arrived" => node.report_snapshot(argument.parse().unwrap(), SnapshotStatus::Finish),
            "lost" => node.report_snapshot(argument.parse().unwrap(), SnapshotStatus::Failure),
            "compact" => {
                let applied = node.raft.raft_log.applied;
                node.raft.mut_store().wl().compact(applied).unwrap();
            }
            "leads" => writeln!(out, "leads {}", node.raft.state == StateRole::Leader).unwrap(),
            _ => panic!("no command {line}"),
        }
        work(&mut node, &mut out);
        writeln!(out, ".").unwrap();
        out.flush().unwrap();
    }
}
