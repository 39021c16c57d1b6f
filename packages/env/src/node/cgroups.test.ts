import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cgroupMemoryBytes } from './cgroups.ts';

function limitWith(membership: string, files: Record<string, string>): number {
  return cgroupMemoryBytes((path) =>
    path === '/proc/self/cgroup' ? membership : (files[path.replace('/sys/fs/cgroup/', '')] ?? ''),
  );
}

it('cgroups: the lowest memory limit of all ancestors counts', () => {
  assert.equal(limitWith('', {}), Number.POSITIVE_INFINITY);
  assert.equal(limitWith('0::/a/b\n', { 'a/b/memory.max': 'max\n', 'a/memory.max': '500\n' }), 500);
  assert.equal(limitWith('0::/a/b\n', { 'a/b/memory.max': '500\n', 'memory.high': '400\n' }), 400);
  assert.equal(limitWith('4:memory:/a/b\n', { 'memory/a/memory.limit_in_bytes': '300\n' }), 300);
  assert.equal(limitWith('4:memory:/a\n', { 'memory/memory.stat': 'rss 1\nhierarchical_memory_limit 200\n' }), 200);
});
