"""Runs tikv-client against the PD whose address is the first argument, and prints `ok NAME` or `FAIL NAME: reason`."""

import os
import sys
import uuid

from tikv_client import RawClient, TransactionClient

PD = [sys.argv[1]]


def expect(actual, expected):
    if actual != expected:
        raise AssertionError(f"got {actual!r} instead of {expected!r}")


def expect_error(call, text):
    try:
        call()
    except Exception as error:
        expect(text.lower() in str(error).lower(), True)
    else:
        raise AssertionError(f"the call succeeded instead of failing with {text}")


def raw_keys(key):
    client = RawClient.connect(PD)
    client.put(key(1), b"one")
    expect((client.get(key(1)), client.get(key(2))), (b"one", None))
    client.delete(key(1))
    expect(client.get(key(1)), None)


def raw_batches_and_ranges(key):
    client = RawClient.connect(PD)
    pairs = [(key(i), b"%d" % i * 100) for i in range(300)]
    client.batch_put(dict(pairs))
    expect(sorted(client.batch_get([key(7), key(999), key(200)])), [pairs[7], pairs[200]])
    expect(client.scan(key(10), key(290), 1000), pairs[10:290])
    expect(client.scan_keys(key(10), key(290), 2), [key(10), key(11)])
    client.batch_delete([key(0), key(1)])
    client.delete_range(key(3), key(299))
    expect(client.scan(key(0), key(999), 1000), [pairs[2], pairs[299]])


def commit(client, pairs, pessimistic=False):
    txn = client.begin(pessimistic=pessimistic)
    for key, value in pairs:
        txn.put(key, value)
    txn.commit()


def snapshots(key):
    client = TransactionClient.connect(PD)
    for pessimistic in (False, True):
        old, new = [[(key(i), value * i * 50) for i in range(1, 20)] for value in (b"old", b"new")]
        commit(client, old, pessimistic)
        before = client.snapshot(client.current_timestamp(), pessimistic)
        commit(client, new, pessimistic)
        expect(before.scan(key(0), key(99), 100), old)
        expect(sorted(client.snapshot(client.current_timestamp(), pessimistic).batch_get([key(1), key(2)])), new[:2])


def write_conflict(key):
    client = TransactionClient.connect(PD)
    late = client.begin()
    commit(client, [(key(1), b"first")])
    late.put(key(1), b"second")
    expect_error(late.commit, "conflict")
    expect(client.snapshot(client.current_timestamp(), False).get(key(1)), b"first")


def insert_of_existing_key(key):
    client = TransactionClient.connect(PD)
    commit(client, [(key(1), b"first")])
    txn = client.begin()
    txn.insert(key(1), b"second")
    expect_error(txn.commit, "AlreadyExist {")


def pessimistic_lock_and_rollback(key):
    client = TransactionClient.connect(PD)
    txn = client.begin(pessimistic=True)
    commit(client, [(key(1), b"newer")])
    expect(txn.get_for_update(key(1)), b"newer")
    txn.put(key(1), b"discarded")
    txn.rollback()
    commit(client, [(key(2), b"two")], pessimistic=True)
    expect(client.snapshot(client.current_timestamp(), True).scan(key(0), key(9), 9), [(key(1), b"newer"), (key(2), b"two")])


CASES = [raw_keys, raw_batches_and_ranges, snapshots, write_conflict, insert_of_existing_key, pessimistic_lock_and_rollback]

for case in CASES:
    prefix = f"python/{uuid.uuid4()}/".encode()
    try:
        case(lambda number: prefix + b"%03d" % number)
        print(f"ok {case.__name__}")
    except Exception as error:
        print(f"FAIL {case.__name__}: {error!r}")

# The client's threads can crash the interpreter while it shuts down.
sys.stdout.flush()
os._exit(0)
