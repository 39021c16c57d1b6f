import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cpuQuota } from './cpu-quota.ts';

const quotaOf = (cgroup: string, files: Record<string, string>, cores = 8): number =>
  cpuQuota(
    (path) => (path === '/proc/self/cgroup' ? cgroup : (files[path.replace('/sys/fs/cgroup/', '')] ?? '')),
    cores,
  );

test('CPU quota: the lowest cgroup v2 limit among the ancestors applies', () => {
  const files = { 'pod/cpu.max': '250000 100000\n', 'pod/app/cpu.max': 'max 100000\n' };
  assert.equal(quotaOf('0::/pod/app\n', files), 2.5);
  assert.equal(quotaOf('0::/pod/app\n', files, 2), 2);
  assert.equal(quotaOf('0::/\n', { 'cpu.max': '50000 100000\n' }), 0.5);
});

test('CPU quota: a cgroup v1 limit is found at the root of a container', () => {
  const cgroup = '5:cpuset:/other\n4:cpu,cpuacct:/docker/abc\n';
  assert.equal(quotaOf(cgroup, { 'cpu/cpu.cfs_quota_us': '150000\n', 'cpu/cpu.cfs_period_us': '100000\n' }), 1.5);
  assert.equal(quotaOf(cgroup, { 'cpu/cpu.cfs_quota_us': '-1\n', 'cpu/cpu.cfs_period_us': '100000\n' }), 8);
});

test('CPU quota: without cgroups, it is the number of cores', () => {
  assert.equal(quotaOf('', {}), 8);
  assert.equal(
    cpuQuota((path) => (path === '/proc/self/status' ? 'Cpus_allowed_list:\t3\n' : '')),
    1,
  );
});
