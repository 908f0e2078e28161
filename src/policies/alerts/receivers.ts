import { isIP } from 'node:net'
import { stableHash } from '../../lib/hash.ts'
import type { AlertSettings } from '../../spec/service/policies.ts'

/** A URL that gets alerts or heartbeats. Projects that name the same one share it. */
export type AlertReceiver = {
  id: string
  format: AlertSettings['destinations'][number]['format'] | 'heartbeat'
  url: string
  /** Safe to show. */
  name: string
  projects: readonly string[]
  /** `heartbeat_interval` or `resolve_after`: the shortest of its projects. */
  periodMs: number
}

export const listReceivers = (
  settings: readonly [project: string, AlertSettings][],
): AlertReceiver[] => {
  const receivers = new Map<string, AlertReceiver>()
  for (const [
    project,
    { destinations, heartbeats, resolve_after, heartbeat_interval },
  ] of settings) {
    const monitors = heartbeats.map((url) => ({ format: 'heartbeat' as const, url }))
    for (const { format, url } of [...destinations, ...monitors]) {
      const id = stableHash([format, url])
      const own = format === 'heartbeat' ? heartbeat_interval : resolve_after
      const { projects = [], periodMs = own } = receivers.get(id) ?? {}
      receivers.set(id, {
        id,
        format,
        url,
        name: `${format} at ${toPublicHost(url)}`,
        projects: [...new Set([...projects, project])],
        periodMs: Math.min(periodMs, own),
      })
    }
  }
  return [...receivers.values()]
}

/** Some services put the secret into a subdomain. */
const toPublicHost = (url: string): string => {
  const { hostname, host } = new URL(url)
  return isIP(hostname) ? host : host.split('.').slice(-2).join('.')
}
