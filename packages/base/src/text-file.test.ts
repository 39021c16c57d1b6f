import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from './bytes.ts';
import { decodePemFile, decodeTextFile, TextFileError } from './text-file.ts';

function refusal(bytes: Uint8Array): string {
  try {
    decodeTextFile(bytes, 'x.toml');
  } catch (error) {
    assert.ok(error instanceof TextFileError);
    return error.message;
  }
  return assert.fail('accepted');
}

const TEXT = 'a = "b"\n# café\nc = 1\n';

test('text file: UTF-8 with and without a byte-order mark, and the line ends of old Macs', () => {
  assert.equal(decodeTextFile(utf8(TEXT), 'x'), TEXT);
  assert.equal(decodeTextFile(utf8(`\ufeff${TEXT}`), 'x'), TEXT);
  assert.equal(decodeTextFile(utf8('\ufffd'), 'x'), '\ufffd');
  assert.equal(decodeTextFile(utf8('a = 1\rb = 2\r'), 'x'), 'a = 1\nb = 2\n');
  assert.equal(decodeTextFile(utf8('a = 1\r\nb = 2'), 'x'), 'a = 1\r\nb = 2');
  assert.equal(decodeTextFile(new Uint8Array(0), 'x'), '');
});

test('text file: UTF-16 is rejected, in either byte order and with or without a mark', () => {
  for (const mark of ['\ufeff', '']) {
    const little = Buffer.from(mark + TEXT, 'utf16le');
    for (const bytes of [little, Buffer.from(little).swap16()]) {
      assert.match(refusal(bytes), /^x\.toml:\d: the file is not UTF-8 text: save it as UTF-8$/);
    }
  }
  const utf32 = new Uint8Array(new Uint32Array([0xfeff, 0x61, 0x3d]).buffer);
  assert.match(refusal(utf32), /^x\.toml:1: the file is not UTF-8/);
});

test('text file: a Windows-1252 byte is rejected with its line and the fix', () => {
  assert.equal(refusal(Buffer.from(TEXT, 'latin1')), 'x.toml:2: the file is not UTF-8 text: save it as UTF-8');
});

test('text file: binary data is rejected with the line of the first NUL', () => {
  assert.equal(refusal(utf8('a\nb\0c')), 'x.toml:2: the file is not UTF-8 text: save it as UTF-8');
});

test('PEM file: whitespace around lines is trimmed, and unexpected content is named', () => {
  const pem = '-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n';
  const typed = `\ufeff${pem.replaceAll('\n', ' \u00a0\r\n')}`;
  assert.deepEqual(decodePemFile(utf8(typed), 'k', 'PRIVATE KEY'), utf8(pem));
  assert.throws(
    () => decodePemFile(utf8(pem), 'k', 'CERTIFICATE'),
    /^TextFileError: k: expected a CERTIFICATE block, but found EC PRIVATE KEY$/,
  );
  assert.throws(() => decodePemFile(utf8('hello'), 'k', 'CERTIFICATE'), /but found no PEM block$/);
  assert.throws(() => decodePemFile(new Uint8Array([0x30, 0x82, 1]), 'k', 'CERTIFICATE'), /binary \(DER/);
});
