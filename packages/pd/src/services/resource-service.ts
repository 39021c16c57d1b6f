/** resource_manager.ResourceManager: resource groups, and the request units that clients acquire from them. */
import { GrpcError, type ServerCall, Status, type StreamReceiver } from '@tessera/grpc';
import * as resource from '@tessera/proto/resource_manager';
import { NULL_KEYSPACE } from '../cluster/gc.ts';
import type { PdContext } from '../context.ts';
import { ResourceGroupError, type ResourceGroups } from '../resource/resource-groups.ts';
import type { Rpc } from './rpc.ts';

const { ResourceManager } = resource;
const DONE = { body: 'Success!' };

function keyspaceOf(ref: resource.KeyspaceIDValue | undefined): number {
  const value = ref?.keyspace?.value;
  if (value === undefined) return NULL_KEYSPACE;
  return typeof value === 'number' ? value : value.keyspaceId;
}

/** Converts resource group errors to the status UNKNOWN, as TiKV PD does. */
async function attempt<T>(work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof ResourceGroupError ? new GrpcError(Status.UNKNOWN, error.message) : error;
  }
}

export function registerResourceService(rpc: Rpc, { resourceGroups: groups }: PdContext): void {
  rpc.unary(ResourceManager.ListResourceGroups, ({ keyspaceId, withRuStats }) => ({
    groups: groups.list(keyspaceOf(keyspaceId), withRuStats),
  }));
  rpc.unary(ResourceManager.GetResourceGroup, ({ keyspaceId, resourceGroupName, withRuStats }) =>
    attempt(() => ({ group: groups.get(keyspaceOf(keyspaceId), resourceGroupName, withRuStats) })),
  );
  rpc.unary(ResourceManager.AddResourceGroup, ({ group }) =>
    attempt(async () => {
      await groups.add(keyspaceOf(group?.keyspaceId), group);
      return DONE;
    }),
  );
  rpc.unary(ResourceManager.ModifyResourceGroup, ({ group }) =>
    attempt(async () => {
      await groups.modify(keyspaceOf(group?.keyspaceId), group);
      return DONE;
    }),
  );
  rpc.unary(ResourceManager.DeleteResourceGroup, ({ keyspaceId, resourceGroupName }) =>
    attempt(async () => {
      await groups.remove(keyspaceOf(keyspaceId), resourceGroupName);
      return DONE;
    }),
  );
  rpc.stream(ResourceManager.AcquireTokenBuckets, (call) => new TokenStream(groups, call));
}

class TokenStream implements StreamReceiver {
  readonly #groups: ResourceGroups;
  readonly #call: ServerCall;

  constructor(groups: ResourceGroups, call: ServerCall) {
    this.#groups = groups;
    this.#call = call;
  }

  message(bytes: Uint8Array): void {
    const { requests, targetRequestPeriodMs, clientUniqueId } = resource.TokenBucketsRequest.decode(bytes);
    const responses = requests.flatMap((request) => this.#respond(request, targetRequestPeriodMs, `${clientUniqueId}`));
    this.#call.send(resource.TokenBucketsResponse, { responses });
  }

  /** Returns no response for a group that does not exist, as in TiKV PD. */
  #respond(request: resource.TokenBucketRequest, periodMs: number, client: string): resource.TokenBucketResponseInit[] {
    const { resourceGroupName, consumptionSinceLastRequest, isBackground, request: wanted } = request;
    const keyspaceId = keyspaceOf(request.keyspaceId);
    if (consumptionSinceLastRequest !== undefined) {
      this.#groups.consumed(keyspaceId, resourceGroupName, consumptionSinceLastRequest);
    }
    const items = wanted?.kind === 'ruItems' ? wanted.value.requestRU : [];
    if (isBackground) return [];
    const grantedRUTokens: resource.GrantedRUTokenBucketInit[] = [];
    for (const { type, value } of items) {
      const grant = this.#groups.request(keyspaceId, resourceGroupName, client, value, periodMs);
      if (grant === undefined) return [];
      const burstLimit =
        this.#groups.get(keyspaceId, resourceGroupName, false).rUSettings?.rU?.settings?.burstLimit ?? 0;
      const grantedTokens = { tokens: grant.tokens, settings: { burstLimit } };
      grantedRUTokens.push({ type, grantedTokens, trickleTimeMs: Math.round(grant.trickleMs) });
    }
    return [{ resourceGroupName, grantedRUTokens, keyspaceId: { keyspace: { kind: 'value', value: keyspaceId } } }];
  }

  halfClosed(): void {
    this.#call.finish();
  }
}
