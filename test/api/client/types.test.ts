// The client's types are plain TypeScript, because its package has no dependencies. This file makes
// the type checker fail when one of them differs from the schema that the server documents.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type * as client from '../../../src/api/client/index.ts'
import type { ApiBody } from '../../../src/api/schema/components.ts'
import type { CatalogChange } from '../../../src/cluster/catalog/change.ts'

/** Ignores `readonly`, and turns optional fields into required ones so that a missing one counts. */
type Normalize<T> = T extends readonly (infer Item)[]
  ? Normalize<Item>[]
  : T extends object
    ? { -readonly [Key in keyof Required<T>]: [Normalize<T[Key]>] }
    : T

type Extends<A, B> = [A] extends [B] ? true : false
type Equal<A, B> = Extends<Normalize<A>, Normalize<B>> & Extends<Normalize<B>, Normalize<A>>

type Result<Method extends keyof client.Serfnode> = Awaited<ReturnType<client.Serfnode[Method]>>
type QueryEnd<Record> = Extract<Record, { type: 'end' }>
type QueryFilter = NonNullable<ApiBody<'Ask'>['filter']>

test('the types of the client equal the schemas of the API', () => {
  const checks = {
    members: true satisfies Equal<client.Members, ApiBody<'Members'>>,
    services: true satisfies Equal<client.Services, ApiBody<'Services'>>,
    names: true satisfies Equal<Result<'names'>, ApiBody<'Names'>['names']>,
    leaders: true satisfies Equal<Result<'leaders'>, ApiBody<'Leaders'>['leaders']>,
    lead: true satisfies Equal<Result<'lead'>, ApiBody<'Lead'>>,
    child: true satisfies Equal<client.Child, ApiBody<'Child'>>,
    partition: true satisfies Equal<client.Partition, ApiBody<'Partition'>>,
    node: true satisfies Equal<client.NodeStatus, ApiBody<'Node'>>,
    keys: true satisfies Equal<client.Keys, ApiBody<'Keys'>>,
    channels: true satisfies Equal<Result<'channels'>, ApiBody<'Channels'>['channels']>,
    event: true satisfies Equal<client.EventRecord, ApiBody<'Event'>>,
    queryEnd: true satisfies Equal<
      QueryEnd<client.HandlerAskRecord>,
      QueryEnd<ApiBody<'AskRecord'>>
    >,
    queryFilter: true satisfies Equal<Omit<client.HandlerAskOptions, 'timeoutMs'>, QueryFilter>,
    // Stream messages have no schema, so they are compared with what the server serializes.
    change: true satisfies Extends<Exclude<CatalogChange, { type: 'snapshot' }>, client.Change>,
    // @ts-expect-error -- proves that the comparison notices a missing optional field
    selfTest: true satisfies Equal<Omit<client.Child, 'next_try'>, ApiBody<'Child'>>,
  }
  assert.ok(Object.values(checks).every(Boolean))
})
