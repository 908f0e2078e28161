import * as v from 'valibot'
import type { SerfCommand } from '../command.ts'
import { createParser, WireStringSchema, wireMap, wireStruct, wireUint } from '../wire-schema.ts'

/** The members' responses to a key command. */
export type SerfKeyReply = {
  /** Error messages, by member. */
  messages: Record<string, string>
  /** Only for `list-keys`: how many members hold each key, by its base64. Do not log. */
  keys: Record<string, number>
  /** Does not count failed members. */
  numNodes: number
  numErr: number
  numResp: number
}

const KeyReplySchema = wireStruct(
  {
    Messages: wireMap(WireStringSchema),
    Keys: wireMap(v.number()),
    NumNodes: wireUint(),
    NumErr: wireUint(),
    NumResp: wireUint(),
  },
  (fields): SerfKeyReply => ({
    messages: fields.Messages,
    keys: fields.Keys,
    numNodes: fields.NumNodes,
    numErr: fields.NumErr,
    numResp: fields.NumResp,
  }),
)

// < {Messages: {str: str}, Keys: {str: int}, NumNodes: int, NumErr: int, NumResp: int}
const keyResponse = {
  response: createParser(KeyReplySchema),
  // The keys are secret, and errors get logged.
  facts: ({ keys: _, ...facts }: SerfKeyReply) => facts,
  // A key command waits for every member, at worst for Serf's whole query timeout.
  extraTimeoutMs: 30_000,
  isRetryable: true,
}

// > {Key: str}              (base64 of 16, 24 or 32 bytes)
const keyCommand = (name: string): SerfCommand<{ key: string }, SerfKeyReply> => ({
  name,
  request: ({ key }) => ({ Key: key }),
  ...keyResponse,
})

/** Adds a key to every keyring. It only decrypts until `use-key`. */
export const installKey = keyCommand('install-key')

/** Makes an installed key the one that encrypts. */
export const useKey = keyCommand('use-key')

/** Fails for the key in use. */
export const removeKey = keyCommand('remove-key')

// > no body
export const listKeys: SerfCommand<void, SerfKeyReply> = { name: 'list-keys', ...keyResponse }
