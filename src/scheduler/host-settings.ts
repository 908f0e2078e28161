// `setting/NAME`: what users have set for the nodes of all hosts. Each setting is a record of its
// own, so that two users who change different ones both succeed.

import { randomBytes } from 'node:crypto'
import type { Table } from '../cluster/store/table.ts'
import { stableHash } from '../lib/hash.ts'
import type { Advice } from '../lib/steps.ts'
import { loadSettings } from '../spec/node-file/load-settings.ts'
import { portsOnEveryHost } from '../spec/service/host-ports.ts'
import { CONSUL_DNS_PORT } from '../spec/settings/api-ports.ts'
import { isApiToken } from '../spec/settings/api-settings.ts'
import {
  HOST_SETTING_NAMES,
  type HostSettings,
  IMAGE_CLEANUP,
  INGRESS_SETTING_NAMES,
  listHostPorts,
  needsToken,
  STORED_SETTING_NAMES,
  settingVariable,
  toEnvironment,
} from '../spec/settings/host-settings.ts'
import { ConfigError } from '../spec/yaml/config-error.ts'
import { SchedulerError } from './desired-state.ts'
import { isDown } from './liveness.ts'
import { getRecord, updateRecord } from './records/define-record.ts'
import { settingCodec } from './records/kinds.ts'
import type { ClusterState } from './state.ts'
import type { ClusterView } from './view.ts'

/** How far a host has come with the settings. */
export type HostSettingsStatus = {
  name: string
  state: 'applied' | 'pending' | 'unreachable'
  problems: readonly string[]
  steps?: Advice['steps']
}

/** A host's node or its tunnel listens on these. */
export const RESERVED_PORTS = [53, 7840, 7841, 7947, CONSUL_DNS_PORT]

export const readHostSettings = (table: Pick<Table, 'get'>): HostSettings =>
  Object.fromEntries(
    STORED_SETTING_NAMES.flatMap((name) => {
      const value = getRecord(table, settingCodec, name)
      return value === undefined ? [] : [[name, value]]
    }),
  )

export const writeHostSettings = (table: Table, settings: HostSettings): void => {
  for (const name of STORED_SETTING_NAMES) updateRecord(table, settingCodec, name, settings[name])
}

/** An empty value restores the default, or for `api_token` makes a new one. Throws SchedulerError. */
export const planHostSettings = async (
  current: HostSettings,
  changes: Readonly<Record<string, string>>,
  state: ClusterState,
): Promise<HostSettings> => {
  const unknown = Object.keys(changes).find(
    (name) => !STORED_SETTING_NAMES.some((each) => each === name),
  )
  if (unknown !== undefined) {
    const message = `there is no setting ${unknown.slice(0, 40)}; there are: ${[...STORED_SETTING_NAMES, ...INGRESS_SETTING_NAMES, IMAGE_CLEANUP].join(', ')}`
    throw new SchedulerError('payload', message)
  }
  const entries = Object.entries({ ...current, ...changes }).filter(([, value]) => value !== '')
  const merged: HostSettings = Object.fromEntries(entries)
  const next = needsToken(merged)
    ? { api_token: randomBytes(24).toString('base64url'), ...merged }
    : merged
  const problem = (await findInvalidValue(next)) ?? findPortConflict(next, state)
  if (problem !== undefined) throw new SchedulerError('payload', problem)
  return next
}

const findInvalidValue = async (settings: HostSettings): Promise<string | undefined> => {
  if (needsToken(settings) && !isApiToken(settings.api_token?.trim() ?? ''))
    return 'api_token: expected one word of 16 characters or more'
  try {
    const env = toEnvironment(settings, { keepsAddresses: true })
    await loadSettings({ env, readFile: async () => settings.api_token ?? '' })
    return undefined
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // An invalid value counts as unset, so later problems may only follow from the first.
    const [message = ''] = error.message.replaceAll('environment: ', '').split('\n')
    return HOST_SETTING_NAMES.reduce(
      (text, name) => text.replace(new RegExp(`\\b${settingVariable(name)}\\b`, 'g'), name),
      message,
    )
  }
}

const findPortConflict = (
  settings: HostSettings,
  { services }: ClusterState,
): string | undefined => {
  for (const { port } of listHostPorts(settings)) {
    if (RESERVED_PORTS.includes(port)) return `the node itself uses port ${port}; choose another`
    const [publisher] =
      [...services].find(([, { spec }]) =>
        portsOnEveryHost(spec).some((each) => each.port === port && each.protocol === 'tcp'),
      ) ?? []
    if (publisher) return `${publisher} publishes port ${port}; choose another`
  }
  return undefined
}

/** What a host reports once it runs with these settings. Undefined for the defaults. */
export const settingsHash = (settings: HostSettings): string | undefined =>
  Object.keys(settings).length > 0 ? stableHash(settings) : undefined

export const toSettingsStatuses = (
  { state, liveness }: ClusterView,
  settings: HostSettings,
): HostSettingsStatus[] =>
  [...state.hosts]
    .filter(([id]) => liveness.get(id) !== 'left')
    .map(([id, host]): HostSettingsStatus => {
      const { name, appliedSettings } = host
      const status = { name, problems: [] }
      const { hash, problems = [], steps } = appliedSettings ?? {}
      if (hash === settingsHash(settings))
        return { name, state: 'applied', problems, ...(steps && { steps }) }
      return { ...status, state: isDown(liveness.get(id)) ? 'unreachable' : 'pending' }
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
