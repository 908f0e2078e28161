// The routes under kv/, over the store that all nodes share.
import { isUtf8 } from 'node:buffer'
import type { Kv, KvItem } from '../../cluster/store/kv.ts'
import { type ConsulAnswer, jsonAnswer } from './blocking.ts'
import { ConsulError, needsConsensus } from './query.ts'

const NOT_FOUND: ConsulAnswer = { status: 404, body: Buffer.alloc(0) }

const requireKey = (key: string): void => {
  if (key === '') throw new ConsulError(400, 'Missing key name')
}

export const readKv = (kv: Pick<Kv, 'list'>, key: string, query: URLSearchParams): ConsulAnswer => {
  const below = kv.list(key)
  if (query.has('keys')) {
    const names = below.map((item) => cutAtSeparator(item.key, key, query.get('separator')))
    // Consul lists an empty store, but no other prefix that matches nothing.
    return names.length > 0 || key === '' ? jsonAnswer([...new Set(names)]) : NOT_FOUND
  }
  if (query.has('recurse')) return below.length > 0 ? jsonAnswer(below.map(toEntry)) : NOT_FOUND
  requireKey(key)
  const item = below.find((each) => each.key === key)
  if (!item) return NOT_FOUND
  return query.has('raw')
    ? { status: 200, type: 'text/plain; charset=utf-8', body: Buffer.from(item.value) }
    : jsonAnswer([toEntry(item)])
}

const cutAtSeparator = (key: string, prefix: string, separator: string | null): string => {
  const at = separator ? key.indexOf(separator, prefix.length) : -1
  return separator && at >= 0 ? key.slice(0, at + separator.length) : key
}

/** The store does not keep when a key was first written. */
const toEntry = ({ key, value, epoch }: KvItem) => ({
  LockIndex: 0,
  Key: key,
  Flags: 0,
  Value: value === '' ? null : Buffer.from(value).toString('base64'),
  CreateIndex: epoch,
  ModifyIndex: epoch,
})

const refuseAtomicWrites = (query: URLSearchParams): void => {
  if (query.has('cas')) throw needsConsensus('compare-and-swap (cas)')
  if (query.has('acquire') || query.has('release')) throw needsConsensus('a lock')
}

export const writeKv = async (
  kv: Kv,
  key: string,
  query: URLSearchParams,
  readBody: () => Promise<Buffer>,
): Promise<void> => {
  refuseAtomicWrites(query)
  requireKey(key)
  if (!/^0*$/.test(query.get('flags') ?? ''))
    throw new ConsulError(400, 'flags are not supported: the store keeps only a text for each key')
  const value = await readBody()
  if (!isUtf8(value))
    throw new ConsulError(
      400,
      'the value is not UTF-8: the store keeps text, so encode it as base64',
    )
  await kv.put(key, value.toString())
}

export const deleteKv = async (kv: Kv, key: string, query: URLSearchParams): Promise<void> => {
  refuseAtomicWrites(query)
  const isRecursive = query.has('recurse')
  if (!isRecursive) requireKey(key)
  await kv.remove(kv.list(key).flatMap((item) => (isRecursive || item.key === key ? item.key : [])))
}
