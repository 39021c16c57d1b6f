/** Data directories of earlier releases open without loss. Their journals are embedded here byte for byte. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { latin1, Prng, silentLogger } from '@tessera/base';
import { createMemoryEnv, ManualClock, MemoryDisk, microtasks, withTime } from '@tessera/env/memory';
import { PdClient } from '@tessera/pd-client';
import { defaultPdConfig } from './config/config.ts';
import { ReplicatedLog } from './state/replicated-log.ts';
import { createPd } from './testing/create-pd.ts';

/**
 * Written by release 0.1.0: a store with a limit, a region, a keyspace with its own GC, safe points, a barrier and
 * changed settings.
 */
const JOURNAL = [
  'VFNQREpOTDEAAAAAAAAAAFVWZ1hGUk0xIwAAAAEAAAAAAAAAAQAAAM2OGtEfAAAAARIcEhoKDi9wZC9jbHVzdGVyX2lkEghrJdbtHPIRrUZSTT',
  'GIAAAAAgAAAAAAAAABAAAAzWQpNYQAAAABEkwSSgovL3BkLzc3MjA4MTM0NTAwNzc4MDI5MjUva2V5c3BhY2VzL21ldGEvMDAwMDAwMDASFwgA',
  'EgdERUZBVUxUIO2tl9kGKO2tl9kGEjMSMQosL3BkLzc3MjA4MTM0NTAwNzc4MDI5MjUva2V5c3BhY2VzL2lkL0RFRkFVTFQSATBGUk0xegAAAA',
  'MAAAAAAAAAAQAAAMl5yG52AAAAARJzEnEKHi9wZC83NzIwODEzNDUwMDc3ODAyOTI1L2xlYWRlchJPCgJwZBCntNWHi6uq1d0BGhVodHRwOi8v',
  'MTI3LjAuMC4xOjIzODAiFmh0dHA6Ly8xMjcuMC4wLjE6MzQ0NDE6BnY4LjUuNEIHdGVzc2VyYUZSTTEVAAAABAAAAAAAAAABAAAA4MEPhBEAAA',
  'AFCg4IAiIECAEQASoECAMQAUZSTTHTAAAABQAAAAAAAAABAAAAtDbs2c8AAAABEi4SLAocL3BkLzc3MjA4MTM0NTAwNzc4MDI5MjUvcmFmdBIM',
  'CK2jyOfR3fWSaxADEkUSQwo3L3BkLzc3MjA4MTM0NTAwNzc4MDI5MjUvcmFmdC9zdGF0dXMvcmFmdF9ib290c3RyYXBfdGltZRIIGPKB2APsg0',
  'ASVRJTCjMvcGQvNzcyMDgxMzQ1MDA3NzgwMjkyNS9yYWZ0L3MvMDAwMDAwMDAwMDAwMDAwMDAwMDESHAgBEg8xMjcuMC4wLjE6MjAxNjAqBTgu',
  'NS40aAFGUk0xpgAAAAYAAAAAAAAAAQAAALTviW+iAAAAARJuEmwKLy9wZC83NzIwODEzNDUwMDc3ODAyOTI1L2tleXNwYWNlcy9tZXRhLzAwMD',
  'AwMDAxEjkIARIDb3duIO6tl9kGKO6tl9kGOiQKEmdjX21hbmFnZW1lbnRfdHlwZRIOa2V5c3BhY2VfbGV2ZWwSLxItCigvcGQvNzcyMDgxMzQ1',
  'MDA3NzgwMjkyNS9rZXlzcGFjZXMvaWQvb3duEgExRlJNMWcAAAAHAAAAAAAAAAEAAABm+G8PYwAAAAESMRIvCikvcGQvNzcyMDgxMzQ1MDA3Nz',
  'gwMjkyNS9nYy90eG5fc2FmZV9wb2ludBICMzISLRIrCiUvdGlkYi9zdG9yZS9nY3dvcmtlci9zYXZlZF9zYWZlX3BvaW50EgI1MEZSTTE0AAAA',
  'CAAAAAAAAAABAAAArjxxUTAAAAABEi0SKwolL3BkLzc3MjA4MTM0NTAwNzc4MDI5MjUvZ2Mvc2FmZV9wb2ludBICMjhGUk0xSwAAAAkAAAAAAA',
  'AAAQAAAGeH5SRHAAAAARJEEkIKPC9wZC83NzIwODEzNDUwMDc3ODAyOTI1L2tleXNwYWNlcy9nYy8wMDAwMDAwMS90eG5fc2FmZV9wb2ludBIC',
  'NWFGUk0xRwAAAAoAAAAAAAAAAQAAAJCDT7dDAAAAARJAEj4KOC9wZC83NzIwODEzNDUwMDc3ODAyOTI1L2tleXNwYWNlcy9nYy8wMDAwMDAwMS',
  '9zYWZlX3BvaW50EgI1MEZSTTGLAAAACwAAAAAAAAABAAAA9eg1+ocAAAABEoMBEoABCjQvcGQvNzcyMDgxMzQ1MDA3NzgwMjkyNS9nYy9zYWZl',
  'X3BvaW50L3NlcnZpY2UvYmFja3VwEkh7InNlcnZpY2VfaWQiOiJiYWNrdXAiLCJleHBpcmVkX2F0Ijo5MjIzMzcyMDM2ODU0Nzc1ODA3LCJzYW',
  'ZlX3BvaW50Ijo2MH1GUk0xnQAAAAwAAAAAAAAAAQAAAJfy22SZAAAAARKVARKSAQoeL3BkLzc3MjA4MTM0NTAwNzc4MDI5MjUvY29uZmlnEnB7',
  'InNjaGVkdWxlLmxlYWRlci1zY2hlZHVsZS1saW1pdCI6Nywic2NoZWR1bGUuZW5hYmxlLW1ha2UtdXAtcmVwbGljYSI6ZmFsc2UsInNjaGVkdW',
  'xlLm1heC1zdG9yZS1kb3duLXRpbWUiOiIxaCJ9RlJNMU4AAAANAAAAAAAAAAEAAADm14R8SgAAAAESRxJFCi0vcGQvNzcyMDgxMzQ1MDA3Nzgw',
  'MjkyNS9zY2hlZHVsZS9zdG9yZV9saW1pdHMSFHsiMSI6eyJhZGQtcGVlciI6NX19',
];

test('old data: everything that release 0.1.0 stored is preserved', async () => {
  const env = createMemoryEnv();
  await env.disk.makeDirectory('pd/journal');
  const file = await env.disk.open('pd/journal/0000000000000000.log', 'create');
  await file.write(Buffer.from(JOURNAL.join(''), 'base64'), 0);
  await file.close();
  const pd = await createPd(env, defaultPdConfig({ 'data-dir': 'pd', 'client-urls': 'http://127.0.0.1:2379' }));
  const get = async (path: string) => {
    const { body } = await env.network.request(`http://127.0.0.1:2379/pd/api/${path}`);
    return JSON.parse(Buffer.from(body).toString());
  };
  const schedule = await get('v1/config/schedule');
  assert.deepEqual(
    [schedule['leader-schedule-limit'], schedule['enable-make-up-replica'], schedule['max-store-down-time']],
    [7, 'false', '1h0m0s'],
  );
  assert.deepEqual(await get('v1/stores/limit'), { 1: { 'add-peer': 5, 'remove-peer': 15 } });
  assert.equal((await get('v1/regions/count')).count, 1);
  const { keyspaces } = await get('v2/keyspaces');
  assert.deepEqual(
    keyspaces.map(({ id, name, config }: Record<string, unknown>) => [id, name, config]),
    [
      [0, 'DEFAULT', {}],
      [1, 'own', { gc_management_type: 'keyspace_level' }],
    ],
  );
  const gc = await get('v1/gc/safepoint');
  assert.deepEqual(
    [gc.gc_safe_point, gc.service_gc_safe_points.map((each: Record<string, unknown>) => each['safe_point'])],
    [40, [60, 50]],
  );
  await pd.close();
});

/**
 * A snapshot and the log after it, written by release 0.1.0: keys, a lease, and two regions, one of which was removed.
 */
const FILES = {
  '0000000000000003.log':
    'VFNQREpOTDEDAAAAAAAAADzRI4NGUk0xDwAAAAQAAAAAAAAAAQAAALQ3TGgLAAAAARIIEgYKAWESATJGUk0xFgAAAAUAAAAAAAAAAQAAADPQej0SAAAA' +
    'ARIPEg0KBmxlYXNlZBIBeBgHRlJNMQcAAAAGAAAAAAAAAAEAAAB1mAWrAwAAAAUQAw==',
  '0000000000000003.snap':
    'VFNQRFNOUDEDAAAAAAAAACYAAAAAAAAA2gIc1QAAAAACAAEHAAAAAAAAAAoBAWEBMQICAQAAAAAAAAAAAgUIAhoBbQIIAw==',
};

test('old data: a directory migrates to a single-member cluster despite a power loss at any point', async () => {
  for (let crashAt = 1; ; crashAt++) {
    let operations = Number.NEGATIVE_INFINITY;
    const disk = new MemoryDisk({
      before: () => {
        if (++operations >= crashAt) throw new Error('power is off');
      },
    });
    await disk.makeDirectory('d');
    for (const [name, content] of Object.entries(FILES)) {
      const file = await disk.open(`d/${name}`, 'create');
      await file.write(Buffer.from(content, 'base64'), 0);
      await file.sync();
      await file.close();
    }
    await disk.syncDirectory('d');
    await disk.syncDirectory('.');
    const ports = { tasks: microtasks, clock: new ManualClock(), random: new Prng(1), log: silentLogger };
    const founding = { memberId: 5n, members: [{ memberId: 5n, name: 'pd' }] };
    const options = { ...ports, founding, directory: 'd', onFailure: () => undefined };
    operations = 0;
    const first = await ReplicatedLog.open({ ...options, disk }).catch(() => undefined);
    operations = Number.NEGATIVE_INFINITY;
    const { state, appliedIndex } = await ReplicatedLog.open({ ...options, disk: disk.afterCrash() });
    const { kvs } = state.kv.range({ from: '', to: undefined }) as Exclude<ReturnType<typeof state.kv.range>, string>;
    assert.deepEqual(
      kvs.map(({ key, value }) => [key, latin1(value)]),
      [
        ['a', '2'],
        ['leased', 'x'],
      ],
    );
    assert.deepEqual([[...state.regions.keys()], state.leases.get(7n)?.keys], [[2], new Set(['leased'])]);
    assert.deepEqual([state.kv.revision, state.members.all().map(({ member }) => member?.name)], [4, ['pd']]);
    assert.ok(appliedIndex > 6);
    if (first !== undefined) break;
  }
});

/** The journal of a member that kept its three regions in the replicated state. Each region was reported once. */
const WITH_REGIONS = {
  '0000000000000001.log':
    'VFNQREpOTDIBAAAAAAAAACda9bBYqardXHJp5UZSTTIYAAAAAgAAAAAAAAAAAAAAf6jj3gEAAAAAAAAAAAAAAAAAAAABAAAAAAAAAEZSTTIYAA' +
    'AAAgAAAAAAAAAAAAAA8GrbngIAAAAAAAAAJ1r1sFipCgABAAAAAAAAAEZSTTIlAAAAAgAAAAAAAAABAAAAcK3vrgIAAAAAAAAAJ1r1sFipCgAB' +
    'AAAAAAAAAAAAAAAAAgAAAAAAAABGUk0yRAAAAAMAAAAAAAAAAQAAANepm2gCAAAAAAAAACda9bBYqQoAAgAAAAAAAAAfAAAAAAIAAAAAAAAAAR' +
    'IcEhoKDi9wZC9jbHVzdGVyX2lkEghpVbkAT7ApiUZSTTJ4AAAABAAAAAAAAAABAAAA3Oiu/gIAAAAAAAAAJ1r1sFipCgADAAAAAAAAAFMAAAAA' +
    'AgAAAAAAAAAGClAKTgoCcGQQp7TVh4urqtXdARoVaHR0cDovLzEyNy4wLjAuMToyMzgwIhVodHRwOi8vMTI3LjAuMC4xOjIzNzk6BnY4LjUuNE' +
    'IHdGVzc2VyYUZSTTKpAAAABQAAAAAAAAABAAAA/uS/2gIAAAAAAAAAJ1r1sFipCgAEAAAAAAAAAIQAAAAAAgAAAAAAAAABEkwSSgovL3BkLzc1' +
    'OTAxNzYxNTc5OTA5MjI2MzMva2V5c3BhY2VzL21ldGEvMDAwMDAwMDASFwgAEgdERUZBVUxUIIDy1soGKIDy1soGEjMSMQosL3BkLzc1OTAxNz' +
    'YxNTc5OTA5MjI2MzMva2V5c3BhY2VzL2lkL0RFRkFVTFQSATBGUk0ymgAAAAYAAAAAAAAAAQAAAHfSOmICAAAAAAAAACda9bBYqQoABQAAAAAA' +
    'AAB1AAAAAAIAAAAAAAAAARJyEnAKHi9wZC83NTkwMTc2MTU3OTkwOTIyNjMzL2xlYWRlchJOCgJwZBCntNWHi6uq1d0BGhVodHRwOi8vMTI3Lj' +
    'AuMC4xOjIzODAiFWh0dHA6Ly8xMjcuMC4wLjE6MjM3OToGdjguNS40Qgd0ZXNzZXJhRlJNMjYAAAAHAAAAAAAAAAEAAADL8fBYAgAAAAAAAAAn' +
    'WvWwWKkKAAYAAAAAAAAAEQAAAAACAAAAAAAAAAUKDggCIgQIARABKgQIAxABRlJNMvQAAAAIAAAAAAAAAAEAAACrr8zrAgAAAAAAAAAnWvWwWK' +
    'kKAAcAAAAAAAAAzwAAAAACAAAAAAAAAAESLhIsChwvcGQvNzU5MDE3NjE1Nzk5MDkyMjYzMy9yYWZ0EgwIidPA/YSg7qppEAMSRRJDCjcvcGQv' +
    'NzU5MDE3NjE1Nzk5MDkyMjYzMy9yYWZ0L3N0YXR1cy9yYWZ0X2Jvb3RzdHJhcF90aW1lEggYhnJR7foAABJVElMKMy9wZC83NTkwMTc2MTU3OT' +
    'kwOTIyNjMzL3JhZnQvcy8wMDAwMDAwMDAwMDAwMDAwMDAwMRIcCAESDzEyNy4wLjAuMToyMDE2MCoFOC41LjRoAUZSTTI5AAAACQAAAAAAAAAB' +
    'AAAA2oQO5QIAAAAAAAAAJ1r1sFipCgAIAAAAAAAAABQAAAAAAgAAAAAAAAAFChEIAhoBZyIECAEQAioECBQQAUZSTTJPAAAACgAAAAAAAAABAA' +
    'AAwdDlegIAAAAAAAAAJ1r1sFipCgAJAAAAAAAAACoAAAAAAgAAAAAAAAAFChQIBBIBZxoBcCIECAEQAioECCgQAQoRCAUSAXAiBAgBEAIqBAgy' +
    'EAE=',
  '0000000000000001.snap':
    'VFNQRFNOUDIBAAAAAAAAAFIAAAAAAAAA8Y85shEAAAABCgoIp7TVh4urqgUECAEYAQEAAAAAATkKNwoCcGQQp7TVh4urqtXdARoVaHR0cDovLz' +
    'EyNy4wLjAuMToyMzgwOgZ2OC41LjRCB3Rlc3NlcmEA',
};

test('old data: regions migrate from the replicated state to the region storage and are then loaded from it', async () => {
  const env = createMemoryEnv();
  await env.disk.makeDirectory('pd/journal');
  for (const [name, content] of Object.entries(WITH_REGIONS)) {
    const file = await env.disk.open(`pd/journal/${name}`, 'create');
    await file.write(Buffer.from(content, 'base64'), 0);
    await file.close();
  }
  const config = defaultPdConfig({ 'data-dir': 'pd', 'client-urls': 'http://127.0.0.1:2379' });
  const regions = async (): Promise<unknown> => {
    const { body } = await env.network.request('http://127.0.0.1:2379/pd/api/v1/regions');
    const { regions: all } = JSON.parse(Buffer.from(body).toString()) as {
      regions: { id: number; start_key: string }[];
    };
    return all.map(({ id, start_key: start }) => [id, start]);
  };
  const known = [
    [2, ''],
    [4, '67'],
    [5, '70'],
  ];
  const first = await createPd(env, config);
  assert.deepEqual(await regions(), known);
  const { status } = await env.network.request('http://127.0.0.1:2379/pd/api/v1/admin/cache/region/4', {
    method: 'DELETE',
  });
  assert.equal(status, 200);
  await first.close();
  // The old journal still has the region that was dropped since.
  const second = await createPd(env, config);
  assert.deepEqual(await regions(), [known[0], known[2]]);
  await second.close();
});

/** The files of release 0.6.0, compressed with gzip, after a store has bootstrapped the cluster. They have no generation. */
const WITHOUT_GENERATION = {
  'journal/0000000000000001.log':
    'H4sIAAAAAAACA9VWTWwUVRzvbEtZR9D6JEgRcZnGgLqz87Wzs9ugiVgIIQVqoUYJps7OvHaGnd2ZzrxtrbVBgx8HDxpNOGiExBgV/IgHPXmBaO' +
    'JBoxfBEIMakWi4oDEaTSTx/3Z3lpnZbjl58G2y3ff///7fH6/7942N7NozKjM9zbP5wB8fPHTi5PmDvn1xx/hueR3QUj1Xz+G3L3zH9MRPeF8K' +
    '/+uhb4+lYrrZGP6OCJ7Svfcuv98N3zipiPAI/O2NCJ/+4oc3ksLh/faoMIM2oPXsDYJnCoZTDwj2J20TpSvqV5dObX7kLNX9OMD6IrpLRz45nd' +
    'Qd2p6I6u5nx9kxNuWZA299eOa55985eeY8s36tRYg3LAiSrOVE+EjDsizl89wSdKWQV4b7Z4s5NZfftpLgIMC+Tj06AcpXRDx64tlHLyY9Cj1+' +
    'Oh7tKNrFCjRaTZNVRSwpebmkaaJaACeECp4PPN3AgVDFRBfE1kG3pHvQypHtO+6bGN2fuXT8m3P9WxrfSEESm722NtsUWtKIEWkALjjU3/KJpo' +
    '57ZujHZABhgEPxADJoIzsotJIhlHWjUveEwLCwWXewjxjpKBPDv9SLXuhlB30cuHXfwJPTvgsChlsjvutQid9SC5yJp33dxCZfdU3Mz+k24c26' +
    'rxPbrXHDnBhwWc4hZb6qP9bBVNpc4lZwjfc9o4EzsaPPA1+ibB/P1HFA+HrNJtzwAtx1ky/rAeYNNwAKlFtWs02yh31gEcOKA0I2vTcx8wRTBq' +
    '2QpMpqUSuWxAJVM+fbBEelpZC2pO42dynVJa2gFtq+GV6drwZtn5TEWcxyuKaXHaoqzC9PfOgB3nGnIRlTuhNgbnEuXlKCfHZjty5ywC5U6T+Z' +
    'oz5olesic+QsXvk82Ybp1v37uM+3oVvZte02tOyAuP68EBDdJ9DjaBph1uhgQxNSQACTldckVVLzBbkoyqJW0vJ5vgux8/CSWBSLRU2WNDSENr' +
    'E3dxiCFcZGQALi2U3dEkzsKnWr6qH0uj9LPx3vGWhs1AchTDaSm5f3vHkumZswd1I8NzmUZTPdzOmO4xqNHdsa/1+otXvBxPURa7Nf/v110lro' +
    'zSDTYW1DN2u+PkXQqvTZj1976t0rv79SGehF29H9rLYcnlaR1IPG78my65IAWtibpHlqpOjCp3tfPIWOMehVhlWWVyQsUT0JmWkG3RjtT6VY4F' +
    'i2z4KxQilLumsFbVVRTmK2rW7VmRdzhZy48zLdweNrBFL1wA3edeANE2gDYMliaFY/gwStimT1np+37kxmNcz66/Ea/h/COwzuro78M3D31o/+' +
    'SoYXhv9AvGlmkMve1B4bPItrMJUSOrDA2WZjI+pkdwA/tFKxAEOUL2giXZOWDnuPGxvJVHG1jP2MZ2bK2NCrOEMsnGmuqhzs+4pdAzVcExVYts' +
    'ctoilkdpqU0d6mSTlpUpXlfGFpk4dcu4bNbnYCNMOuidvhp3SDBOjhBa7pIojIoAgUNCUFSS1pMmx6WS4UJaWkiaWiAqAGxMK6Q6xuEOLXYaH/' +
    'E28e6kJHqAo62AxVWT7UfbTCGSmzJdEed14j7iMMepKJ7ORI5FDZqQWOjjU8a9yEBxoai5g+z6EPEhAN1/frXvjqA2Gmrvt6jYDZ9uMFb33kKc' +
    'typh1Urr5s/wL6HUMNRQsAAA==',
  'journal/0000000000000001.snap':
    'H4sIAAAAAAACAwsJDnAJ9gswYmSAgGAovWRLRLcgkGbk4uJYvuVqe/fqVawsHIwSjGCFjFZcFlxMBSkCUKmrdxmlxDJKSgqs9PUNjcz1DIDQ0M' +
    'rIyNDExIqtzELPVM/Eib0ktbg4tSiRAQCMniqUcwAAAA==',
  'member-marks': 'H4sIAAAAAAACA1t2TFdTkIGBgYufY/mWq+3dq1exChy7wSLBBwAhJWN/GQAAAA==',
  'member-start': 'H4sIAAAAAAACA8vwim3iZ2Bg4OLlWL7lanv36lWsAsdusAAAE/30vxcAAAA=',
  'region-meta/regions':
    'H4sIAAAAAAACAwsJDnAJcnU3ZJEK2SbGwMDAxcfBpMTCwSjAqMXCwSzAKNHU0NCg0L845fkOoKwCM5ckB5MQZwUDAyOQy/AbrJQVolSBFSjJIs' +
    'VZxAABCElWoCQ7lwoHmxBCEqwOzRB2oDpOoDoOIYSkFMgyNPM4geq4geq4hBCSUlgcxQ10fwfI/QCd6Zqy5gAAAA==',
};

test('old data: a directory of release 0.6.0 is in the first generation until it is recovered', async () => {
  const env = createMemoryEnv({ log: silentLogger });
  for (const directory of ['journal', 'region-meta']) await env.disk.makeDirectory(`pd/${directory}`);
  for (const [name, content] of Object.entries(WITHOUT_GENERATION)) {
    const file = await env.disk.open(`pd/${name}`, 'create');
    await file.write(gunzipSync(Buffer.from(content, 'base64')), 0);
    await file.close();
  }
  const generationAfterStart = async (isForced: boolean): Promise<number> => {
    const config = { 'data-dir': 'pd', 'client-urls': 'http://127.0.0.1:2379', 'force-new-cluster': isForced };
    const pd = await createPd(env, defaultPdConfig(config));
    const client = await PdClient.connect(env, { endpoints: ['127.0.0.1:2379'] });
    assert.equal((await client.getStore(1)).store.address, '127.0.0.1:23386');
    client.close();
    await pd.close();
    return client.progress.generation;
  };
  assert.equal(await withTime(env.clock, generationAfterStart(false)), 1);
  assert.ok((await withTime(env.clock, generationAfterStart(true))) > 1);
});
