"""Tests a server with Python's grpcio.

`interop.py HOST:PORT HOST:TLS_PORT CA_FILE` prints `ok NAME` or `FAIL NAME: reason` for each case.
"""

import sys

import grpc

# Fixed 64 KiB flow-control windows. Larger messages are sent in parts, each after a WINDOW_UPDATE from the client.
OPTIONS = [
    ("grpc.http2.bdp_probe", 0),
    ("grpc.http2.lookahead_bytes", 65_535),
    ("grpc.max_receive_message_length", -1),
    ("grpc.max_send_message_length", -1),
    ("grpc.ssl_target_name_override", "localhost"),
]
MIB = 1024 * 1024
SIZES = [1, 65_000, 66_000, 300_000, 4 * MIB, 64 * MIB]


def encode(value):
    """Encodes a google.protobuf.BytesValue without generated code."""
    if not value:
        return b""
    length, head = len(value), bytearray([10])
    while length > 127:
        head.append(length & 127 | 128)
        length >>= 7
    head.append(length)
    return bytes(head) + value


def decode(message):
    if not message:
        return b""
    at = 1
    while message[at] > 127:
        at += 1
    return message[at + 1 :]


def unary(channel, name, body):
    call = channel.unary_unary(f"/interop.Test/{name}", request_serializer=encode, response_deserializer=decode)
    return call(body, timeout=60)


def later(channel, size, delay_ms):
    """The server responds after a delay, in a later event-loop iteration."""
    answer = unary(channel, "Later", f"{size} {delay_ms}".encode())
    assert len(answer) == size, f"want {size} bytes, got {len(answer)}"


def answers(channel):
    for size in SIZES:
        later(channel, size, 0)


def silence(channel):
    later(channel, 300_000, 2000)


def requests(channel):
    for size in SIZES:
        body = (b"some bytes" * (size // 10 + 1))[:size]
        assert unary(channel, "Echo", body) == body, "other bytes came back"


def stream(channel):
    call = channel.unary_stream("/interop.Test/Download", request_serializer=encode, response_deserializer=decode)
    total = sum(len(part) for part in call(b"5 300000 100", timeout=60))
    assert total == 1_500_000, f"got {total} bytes"


def status(channel):
    try:
        unary(channel, "Fail", "5 no such thing, 100% sure".encode())
    except grpc.RpcError as error:
        assert error.code() == grpc.StatusCode.NOT_FOUND, error.code()
        assert error.details() == "no such thing, 100% sure", error.details()
        return
    raise AssertionError("want NOT_FOUND, got an answer")


CASES = {
    "windows-answers": answers,
    "windows-silence": silence,
    "windows-requests": requests,
    "windows-stream": stream,
    "status": status,
}


def judge(prefix, channel):
    failed = False
    for name, run in CASES.items():
        try:
            run(channel)
            print(f"ok {prefix}{name}", flush=True)
        except (AssertionError, grpc.RpcError) as error:
            failed = True
            print(f"FAIL {prefix}{name}:", " ".join(str(error).split()), flush=True)
    channel.close()
    return failed


def main(plain, tls, ca_file):
    with open(ca_file, "rb") as file:
        credentials = grpc.ssl_channel_credentials(file.read())
    failed = judge("", grpc.insecure_channel(plain, options=OPTIONS))
    failed = judge("tls-", grpc.secure_channel(tls, credentials, options=OPTIONS)) or failed
    sys.exit(1 if failed else 0)


main(*sys.argv[1:])
