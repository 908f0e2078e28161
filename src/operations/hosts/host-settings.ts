import type { ApiBody } from '../../api/schema/components.ts'
import { requireHost } from '../../connect/nodes/find-host.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import { IMAGE_CLEANUP, isIngressSetting } from '../../spec/settings/host-settings.ts'
import type { OperationContext } from '../context.ts'
import { watchDefaultBinding } from './address/default-binding.ts'
import { findOrStartHost } from './host-node.ts'
import {
  checkFloatingAddress,
  checkNamesInSettings,
  loadIngressChanges,
} from './ingress-settings.ts'

export type SettingsView = ApiBody<'HostSettings'>

const APPLY_TIMEOUT_MS = 90_000

const POLL_MS = 300

export const readHostSettings = async (context: OperationContext): Promise<SettingsView> =>
  (await requireHost(context)).get('/v1/settings')

/** Stores settings for all hosts, and resolves when they have applied them or the time is up. */
export const applyHostSettings = async (
  changes: Record<string, string>,
  context: OperationContext,
): Promise<SettingsView> => {
  const settings = await loadIngressChanges(changes, context.cwd)
  const client = await findOrStartHost(context)
  const cluster = await client.hosts()
  for (const text of checkNamesInSettings(settings, cluster)) warn(context.err, text)
  await checkFloatingAddress(client, settings['floating_address'])
  await client.post('/v1/settings', { settings })
  const listRebinding = settings['cluster_bind'] === '' ? watchDefaultBinding(client) : undefined
  const read = async (): Promise<SettingsView> => {
    const view = await client.get('/v1/settings')
    const rebinding = (await listRebinding?.()) ?? []
    const hosts = selectStatuses(view, Object.keys(settings)).map((host) =>
      rebinding.includes(host.name) ? { ...host, state: 'pending' as const } : host,
    )
    return { ...view, hosts }
  }
  return awaitApplied(read, context)
}

/** When a setting that no host applies now takes effect. Undefined for the others. */
export const findLaterEffect = (
  name: string,
  { ingress }: SettingsView,
  prefix = 'serfnode',
): string | undefined => {
  if (name === IMAGE_CLEANUP) return "each host's next cleanup"
  if (!isIngressSetting(name)) return undefined
  if (!ingress) return 'the first route'
  if (name === 'acme_directory')
    return `new orders for all names, local ones too; follow them with: ${prefix} ingress`
  return name.startsWith('acme_') ? 'the next order of a certificate' : undefined
}

/** How far each host has come with these settings. Empty if they all take effect later. */
export const selectStatuses = (
  view: SettingsView,
  names: readonly string[],
): SettingsView['hosts'] => {
  const due = names.filter((name) => !findLaterEffect(name, view))
  const { hosts = [], floating_hosts = [] } = view.ingress ?? {}
  const statuses = [
    ...(due.every(isIngressSetting) ? [] : view.hosts),
    ...(due.some(isIngressSetting) ? hosts : []),
    ...(due.includes('floating_address') ? floating_hosts : []),
  ]
  return [...new Set(statuses.map(({ name }) => name))].map((name) => {
    const own = statuses.filter((status) => status.name === name)
    const state = own.find((status) => status.state !== 'applied')?.state ?? 'applied'
    const steps = own.flatMap((status) => status.steps ?? [])
    return {
      name,
      state,
      problems: own.flatMap(({ problems }) => problems),
      ...(steps.length > 0 && { steps }),
    }
  })
}

/** The agents restart meanwhile, this host's too, so a call may fail. */
const awaitApplied = async (
  read: () => Promise<SettingsView>,
  context: OperationContext,
): Promise<SettingsView> => {
  const progress = createProgress(context.err)
  const readIfApplied = async () => {
    const view = await read().catch(() => undefined)
    const pending = view?.hosts.flatMap(({ name, state }) => (state === 'pending' ? name : []))
    if (!pending?.length) return view
    progress.update(`waiting for ${pending.join(', ')}`)
    return undefined
  }
  const timing = { timeoutMs: APPLY_TIMEOUT_MS, intervalMs: POLL_MS, signal: context.signal }
  return (await pollUntil(readIfApplied, timing).finally(progress.done)) ?? read()
}
