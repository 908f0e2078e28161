// What a node keeps about the address of its host. The field names are fixed.

import * as v from 'valibot'
import { STATE_DIR } from '../../../cluster/secret/secret-file.ts'
import { syncFolder } from '../../../lib/files.ts'
import { parseJsonAs } from '../../../lib/json-schemas.ts'
import { readStateFile, salvageWhole, writeStateFile } from '../../../lib/state-file.ts'
import { Ipv4RangeSchema, Ipv4Schema } from './helper.ts'

/** Written by `host add` and `host address`. Its `choice` is null for the automatic one. */
export const ADDRESS_CHOICE_FILE = `${STATE_DIR}/address-choice.json`
/** Written by the agent. */
const ADDRESS_MEMORY_FILE = `${STATE_DIR}/address.json`

const PREFERRED = { address: Ipv4Schema, local: v.optional(Ipv4Schema), network: Ipv4RangeSchema }

const ChoiceSchema = v.object({
  ...PREFERRED,
  /** The node's SERF_IP at that time. A container with another one has the later word. */
  overrides: v.optional(v.string()),
  /** The user has not named it, so `host add` may choose again for the only host of a cluster. */
  isByTrial: v.optional(v.boolean()),
})

const ChoiceFileSchema = v.object({ choice: v.nullable(ChoiceSchema) })

const MemorySchema = v.object({
  /** False on a host whose ports listened on all addresses under an earlier release. */
  bindsByDefault: v.boolean(),
  /** The last address that was not a choice. */
  last: v.optional(v.object({ ...PREFERRED, isDefaultRoute: v.boolean() })),
})

export type AddressChoice = v.InferOutput<typeof ChoiceSchema>
export type AddressMemory = v.InferOutput<typeof MemorySchema>

export const formatAddressChoice = (choice: AddressChoice | undefined): string =>
  `${JSON.stringify({ choice: choice ?? null })}\n`

/** Whether the content of the file is a choice of the user. */
export const isUserChoice = (text: string | undefined): boolean => {
  const choice = parseJsonAs(ChoiceFileSchema, text)?.choice ?? null
  return choice !== null && !choice.isByTrial
}

/** Undefined also if the node's SERF_IP takes precedence. */
export const readAddressChoice = async (
  serfIp: string | undefined,
  path = ADDRESS_CHOICE_FILE,
): Promise<AddressChoice | undefined> => {
  const choice =
    (await readStateFile(path, salvageWhole(ChoiceFileSchema))).content?.choice ?? undefined
  return serfIp === undefined || serfIp === choice?.overrides ? choice : undefined
}

/** `host add` copies the file in, and Docker does not flush it. Most hosts have none. */
export const flushAddressChoice = (): Promise<unknown> =>
  Promise.allSettled([ADDRESS_CHOICE_FILE, STATE_DIR].map(syncFolder))

export const readAddressMemory = async (
  path = ADDRESS_MEMORY_FILE,
): Promise<AddressMemory | undefined> =>
  (await readStateFile(path, salvageWhole(MemorySchema))).content

export const saveAddressMemory = (memory: AddressMemory): Promise<void> =>
  writeStateFile(ADDRESS_MEMORY_FILE, memory)

/** The `address_inputs` of an advertisement. */
export const formatAddressInputs = (
  choice: AddressChoice | undefined,
  clusterBind: string | undefined,
): string | undefined => (choice || clusterBind ? JSON.stringify([choice, clusterBind]) : undefined)

export const hasClusterBind = (addressInputs: string | undefined): boolean =>
  parseJsonAs(v.tuple([v.unknown(), v.string()]), addressInputs) !== undefined
